#include "heartbeat/daemon/membership/asked_changes.hpp"

#include "heartbeat/config/address.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/power_on_rules.hpp"
#include "heartbeat/core/cluster/token_rules.hpp"
#include "heartbeat/core/settings/fence_text.hpp"
#include "heartbeat/wire/bus/agreed_keys.hpp"

#include <fmt/format.h>
#include <sodium.h>

#include <algorithm>
#include <chrono>
#include <ctime>

namespace inquest::daemon {
namespace {

using Answer = tl::expected<AskedChange, wire::ErrorMessage>;

tl::unexpected<wire::ErrorMessage> refused(std::string why, std::string remedy) {
    return tl::unexpected(wire::ErrorMessage{"the cluster cannot accept this change",
                                             std::move(why), std::move(remedy)});
}

/// `feature` is the subject of the sentence.
tl::unexpected<wire::ErrorMessage> needs_upgrade(std::string_view feature) {
    return refused(fmt::format("{} needs release {} on all nodes", feature, first_version_of(5)),
                   "finish the upgrade first: `inquest status` shows the versions");
}

class Translator {
 public:
    Translator(const ClusterState& state, const AskedHere& here) : state_(state), here_(here) {}

    Answer operator()(const wire::InviteChange& change) const {
        if (state_.level < keyless_token_level) return needs_upgrade("`inquest invite`");
        AgreedMember member{.id = state_.next_id(),
                            .name = change.name,
                            .role = change.role,
                            .may_vote = change.vote};
        for (const auto& [path, written] : change.addresses) {
            const auto address = address_on(path, written);
            if (!address) return tl::unexpected(address.error());
            member.addresses.push_back(*address);
        }
        std::sort(member.addresses.begin(), member.addresses.end(),
                  [](const auto& a, const auto& b) { return a.path < b.path; });
        wire::Secret secret{};
        ::randombytes_buf(secret.data(), secret.size());
        member.invitation = wire::digest(secret);
        member.token_expires =
            std::time(nullptr) - here_.seconds_ahead +
            change.token_life.value_or(std::chrono::hours(1)) / std::chrono::seconds(1);
        const AgreedMember* known = state_.member(change.name);
        if (known != nullptr && known->join_state == AgreedMember::JoinState::invited)
            return AskedChange{reinvited(known->id, std::move(member)), secret};
        return AskedChange{Invited{std::move(member)}, secret};
    }

    Answer operator()(const wire::AddressChange& change) const {
        const auto member = member_of(change.node);
        if (!member) return tl::unexpected(member.error());
        const auto address = address_on(change.path, change.address);
        if (!address) return tl::unexpected(address.error());
        return AskedChange{AddressSet{*member, *address}, {}};
    }
    Answer operator()(const wire::RemoveChange& change) const {
        const auto member = member_of(change.node);
        if (!member) return tl::unexpected(member.error());
        return AskedChange{Removed{*member, wire::draw_key(state_.keys)}, {}};
    }

    Answer operator()(const wire::ArmChange& change) const {
        return AskedChange{ArmedSet{change.armed}, {}};
    }

    Answer operator()(const wire::MaintenanceChange& change) const {
        const auto member = member_of(change.node);
        if (!member) return tl::unexpected(member.error());
        return AskedChange{MaintenanceSet{*member, change.maintenance, change.keeps_vms}, {}};
    }

    Answer operator()(const wire::ConfirmOffChange& change) const {
        if (change.is_removed) return confirm_removed(change);
        const AgreedMember* node = state_.member(change.node);
        if (node != nullptr && !node->condemnation && node->maintenance == Maintenance::on)
            return AskedChange{Condemned{.member = node->id,
                                         .incarnation = node->incarnation,
                                         .wall_seconds = std::time(nullptr),
                                         .user = change.user,
                                         .is_confirmed_off = true},
                               {}};
        const auto member = condemned(change.node);
        if (!member) return tl::unexpected(member.error());
        return AskedChange{ConfirmedOff{(*member)->id, (*member)->condemnation->index, change.user},
                           {}};
    }

    Answer operator()(const wire::ConfirmDevicesChange& change) const {
        const auto member = member_of(change.node);
        if (!member) return tl::unexpected(member.error());
        return AskedChange{DevicesConfirmed{*member, change.user}, {}};
    }

    Answer operator()(const wire::WithdrawWordChange& change) const {
        const auto member = condemned(change.node);
        if (!member) return tl::unexpected(member.error());
        return AskedChange{
            ConfirmationRevoked{(*member)->id, (*member)->condemnation->index, change.user}, {}};
    }

    /// The request names the boot that is committed now. A later boot needs a decision of its own.
    Answer operator()(const wire::SwitchOffChange& change) const {
        const AgreedMember* member = state_.member(change.node);
        if (member == nullptr)
            return refused("there is no node " + change.node,
                           "see `inquest status` for their names");
        if (member->boot_tag == 0)
            return refused(change.node + " has never run as a member", "it needs no fencing");
        return AskedChange{Condemned{.member = member->id,
                                     .incarnation = member->incarnation,
                                     .wall_seconds = std::time(nullptr),
                                     .user = change.user},
                           {}};
    }

    Answer operator()(const wire::ReleaseChange& change) const {
        const auto member = condemned(change.node);
        if (!member) return tl::unexpected(member.error());
        return AskedChange{HoldLifted{.member = (*member)->id,
                                      .condemnation = (*member)->condemnation->index,
                                      .reason = HoldLifted::Reason::user,
                                      .wall_seconds = std::time(nullptr)},
                           {}};
    }

    Answer operator()(const wire::BarrierChange&) const { return AskedChange{NoChange{}, {}}; }

    Answer operator()(const wire::RekeyChange&) const {
        return AskedChange{KeyAdded{wire::draw_key(state_.keys)}, {}};
    }

    Answer operator()(const wire::TimingChange& change) const {
        return AskedChange{TimingSet{change.timing}, {}};
    }

    Answer operator()(const wire::PathChange& change) const {
        return AskedChange{PathSet{change.path, change.settings}, {}};
    }

    Answer operator()(const wire::FenceDeviceChange& change) const {
        FenceDevice device{.name = change.name,
                           .agent = change.agent,
                           .proves = change.proves,
                           .options = {},
                           .plugs = {},
                           .secrets = change.secrets,
                           .run_by = {},
                           .timeout = change.timeout,
                           .covers = change.covers};
        for (const auto& [name, value] : change.options) device.options.push_back({name, value});
        for (const auto& [node, plug] : change.plugs) {
            const auto member = member_of(node);
            if (!member) return tl::unexpected(member.error());
            device.plugs.push_back({*member, plug});
        }
        for (const std::string& node : change.run_by) {
            const auto member = member_of(node);
            if (!member) return tl::unexpected(member.error());
            device.run_by.push_back(*member);
        }
        std::sort(device.plugs.begin(), device.plugs.end(),
                  [](const FencePlug& a, const FencePlug& b) { return a.member < b.member; });
        std::sort(device.run_by.begin(), device.run_by.end());
        return AskedChange{FenceDeviceSet{std::move(device)}, {}};
    }

    Answer operator()(const wire::FenceDeviceDropChange& change) const {
        return AskedChange{FenceDeviceDropped{change.name}, {}};
    }

    Answer operator()(const wire::FencePlanChange& change) const {
        const auto member = member_of(change.node);
        if (!member) return tl::unexpected(member.error());
        FenceTopology plan{.levels = {},
                           .delay = change.delay,
                           .priority = change.priority,
                           .fate = change.fate,
                           .any_outlet_suffices = change.any_outlet_suffices,
                           .panic_delay = change.panic_delay};
        for (const std::string& written : change.levels) {
            auto level = parse_level(written);
            if (!level)
                return refused(written + " is not a level",
                               "write devices, `self` or `operator`, with + between them");
            plan.levels.push_back(std::move(*level));
        }
        return AskedChange{FencePlanSet{*member, std::move(plan)}, {}};
    }

    Answer operator()(const wire::FenceRateLimitChange& change) const {
        return AskedChange{FenceRateLimitSet{change.storm}, {}};
    }

    Answer operator()(const wire::ClusterTargetChange& change) const {
        return AskedChange{ClusterTargetSet{change.target_role}, {}};
    }

    Answer operator()(const wire::OvercommitChange& change) const {
        return AskedChange{OvercommitSet{change.percent}, {}};
    }

    Answer operator()(const wire::RecoveryChange& change) const {
        if (!change.policy.detour_over.empty() && state_.level < 5)
            return needs_upgrade("detour_over");
        return AskedChange{RecoveryPolicySet{change.policy}, {}};
    }

    Answer operator()(const NotifyTarget& target) const { return AskedChange{target, {}}; }

    Answer operator()(FindingMuted mute) const {
        mute.wall_seconds = std::clamp<std::int64_t>(std::time(nullptr), 0, mute_wall_seconds_max);
        return AskedChange{std::move(mute), {}};
    }

    Answer operator()(const Notified& sent) const { return AskedChange{sent, {}}; }

    Answer operator()(const wire::PowerOnChange& change) const {
        const auto member = member_of(change.node);
        if (!member) return tl::unexpected(member.error());
        const auto devices = devices_to_power_on(state_, *state_.member(*member));
        if (devices.empty())
            return refused(change.node + " has no fence device that switches power",
                           "power it on by hand");
        for (const FenceDevice* device : devices) {
            if (!may_run_device(*device, here_.boot.self))
                return refused("this node may not run " + device->name,
                               "give the command on a node of that device's `run_by`");
        }
        return AskedChange{
            PowerOnSet{*member, {.by = here_.boot.self, .user = change.user}, std::time(nullptr)},
            {}};
    }

    Answer operator()(const wire::VmGuardChange& change) const {
        return answer(guests::entry_for(change, state_, here_.boot, here_.found, here_.digested));
    }

    Answer operator()(const wire::VmUnguardChange& change) const {
        return answer(guests::entry_for(change, state_, here_.boot));
    }

    Answer operator()(const wire::VmTargetChange& change) const {
        return answer(guests::entry_for(change, state_));
    }

 private:
    static Answer answer(guests::VmAnswer sentence) {
        if (!sentence) return tl::unexpected(std::move(sentence.error()));
        return AskedChange{std::move(sentence->body), {}, sentence->more};
    }

    Answer confirm_removed(const wire::ConfirmOffChange& change) const {
        for (const RemovedMachine& machine : state_.removed_machines) {
            if (machine.name == change.node)
                return AskedChange{
                    RemovedMachineOff{machine.id, Receipt::operator_confirmed, {}, change.user},
                    {}};
        }
        return AskedChange{NoChange{}, {}};
    }

    /// A member that never joined keeps its id, and gets this new secret.
    static Reinvited reinvited(MemberId id, AgreedMember settings) {
        return {.member = id,
                .role = settings.role,
                .may_vote = settings.may_vote,
                .invitation = settings.invitation,
                .addresses = std::move(settings.addresses),
                .token_expires = settings.token_expires};
    }

    tl::expected<PathAddress, wire::ErrorMessage> address_on(const std::string& path,
                                                             const std::string& written) const {
        const auto position = place_of(path);
        if (!position) return refused("there is no path " + path, "see `inquest config show`");
        const auto address = config::parse_address(written);
        const auto problem =
            address ? config::address_mismatch(*address, state_.paths[position->value].kind)
                    : address.error();
        if (problem)
            return refused(fmt::format("{} on {}: {}", written, path, problem->what),
                           problem->remedy);
        if (const auto other = of_another_family(*position, address->family))
            return refused(fmt::format("{} on {}: it cannot reach {}", written, path, *other),
                           "use either IPv4 or IPv6 on one path");
        return PathAddress{*position, address->text};
    }

    /// A committed address of another family on that path, if there is one.
    std::optional<std::string> of_another_family(PathId path, config::Family family) const {
        for (const AgreedMember& member : state_.members) {
            for (const PathAddress& agreed : member.addresses) {
                const auto other = config::parse_address(agreed.address);
                if (agreed.path == path && other && other->family != family) return agreed.address;
            }
        }
        return std::nullopt;
    }

    std::optional<PathId> place_of(const std::string& path) const {
        const auto known =
            std::find_if(state_.paths.begin(), state_.paths.end(),
                         [&](const AgreedPath& settings) { return settings.name == path; });
        if (known == state_.paths.end()) return std::nullopt;
        return PathId(static_cast<std::uint8_t>(known - state_.paths.begin()));
    }

    tl::expected<MemberId, wire::ErrorMessage> member_of(const std::string& name) const {
        if (const AgreedMember* member = state_.member(name)) return member->id;
        return refused("there is no node " + name, "see `inquest status` for their names");
    }

    /// An entry about a condemned node must name its condemnation.
    tl::expected<const AgreedMember*, wire::ErrorMessage> condemned(const std::string& name) const {
        const AgreedMember* member = state_.member(name);
        if (member == nullptr)
            return refused("there is no node " + name, "see `inquest status` for their names");
        if (member->condemnation) return member;
        return refused(name + " is not condemned",
                       fmt::format("an armed cluster condemns a lost node, and an owner without a "
                                   "lease: see `inquest explain {}`",
                                   name));
    }

    const ClusterState& state_;
    const AskedHere& here_;
};

}  // namespace

Answer entry_for(const wire::Change& change, const ClusterState& state, const AskedHere& here) {
    return std::visit(Translator(state, here), change);
}

}  // namespace inquest::daemon
