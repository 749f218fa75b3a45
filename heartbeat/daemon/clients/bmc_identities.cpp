#include "heartbeat/daemon/clients/bmc_identities.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/core/settings/ipmi_agent.hpp"
#include "heartbeat/wire/local/fence_identity.hpp"

#include <algorithm>
#include <chrono>

namespace inquest::daemon {
namespace {

constexpr Duration identity_interval = std::chrono::hours(1);
/// While a device is contradicted, since its repair may change no setting.
constexpr Duration doubted_identity_interval = std::chrono::minutes(2);
/// Doubled after each failure. At a boot, inquest-fenced or the BMC's driver may come late.
constexpr Duration identity_retry_min = std::chrono::seconds(5);

bool has_identity(const FenceDevice& device) {
    return device.proves == FenceProof::power && is_ipmi_agent(device.agent);
}

std::uint64_t newest_contradiction(const AgreedMember& member) {
    std::uint64_t index = 0;
    for (const Contradiction& one : member.contradictions) index = std::max(index, one.index);
    return index;
}

}  // namespace

bool BmcIdentities::Reading::begin_if_due(const Subject& present) {
    if (is_running || (subject == present && read_clocks().now < due)) return false;
    if (std::exchange(subject, present) != present) retry_pause = {};
    is_running = true;
    return true;
}

void BmcIdentities::read_own_if_due(MemberId self, const Found& found) {
    const AgreedMember* member = state_.member(self);
    if (member == nullptr || std::ranges::none_of(state_.devices, has_identity)) return;
    if (own_.begin_if_due({.contradiction = newest_contradiction(*member)}))
        fencing_.identify_host(member->name, on_answer(own_, "this host's BMC", found));
}

void BmcIdentities::read_if_due(const agreement::PowerQuery& query, const Found& found) {
    std::erase_if(devices_, [&](const auto& one) {
        return !one.second.is_running && (state_.member(one.first.first) == nullptr ||
                                          state_.device(one.first.second) == nullptr);
    });
    const std::optional<Subject> subject = subject_of(query);
    if (!subject || subject->device != query.device || !has_identity(query.device)) return;
    Reading& reading = devices_[{query.target, query.device.name}];
    if (reading.begin_if_due(*subject))
        fencing_.identify(query,
                          on_answer(reading, query.device.name + " for " + query.node, found));
}

std::optional<BmcIdentities::Subject> BmcIdentities::subject_of(
    const agreement::PowerQuery& query) const {
    const AgreedMember* member = state_.member(query.target);
    const FenceDevice* device = state_.device(query.device.name);
    if (member == nullptr || device == nullptr) return std::nullopt;
    return Subject{*device, member->incarnation, member->bmc, newest_contradiction(*member)};
}

Fencing::JobDone BmcIdentities::on_answer(Reading& reading, const std::string& name,
                                          const Found& found) {
    return [this, &reading, name, found](bool answers, const wire::DeviceReply& reply, Duration) {
        const std::string& output = reply.text;
        const Duration interval =
            reading.subject.contradiction == 0 ? identity_interval : doubted_identity_interval;
        reading.retry_pause =
            answers ? Duration{}
                    : std::clamp(2 * reading.retry_pause, identity_retry_min, interval);
        reading.due = read_clocks().now + (answers ? interval : reading.retry_pause);
        reading.is_running = false;
        const std::uint64_t digest = answers ? wire::guid_digest(output) : 0;
        if (std::exchange(reading.logged, output) != output)
            journal_.log(Level::info, "fence: the identity of " + name +
                                          (digest != 0 ? " is " : " is unknown: ") + output);
        if (digest != 0) found(BmcIdentity(digest));
    };
}

}  // namespace inquest::daemon
