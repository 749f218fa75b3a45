#include "vmguard/libvirt/guest.hpp"

#include "vmguard/qemu/disk_queues.hpp"

#include <fmt/format.h>

#include <array>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <functional>
#include <libvirt/libvirt-qemu.h>
#include <libvirt/virterror.h>
#include <memory>
#include <string_view>
#include <thread>

namespace inquest::vmguard {
namespace {

using OwnedText = std::unique_ptr<char, decltype(&std::free)>;

/// A backup, a snapshot, a dump or a migration is under way, or QEMU is slow to answer another
/// call.
bool has_job(virDomainPtr domain) {
    constexpr unsigned long long brief_call_ms = 1000;
    virDomainControlInfo control{};
    virDomainJobInfo job{};
    return virDomainGetControlInfo(domain, &control, 0) != 0 ||
           control.state == VIR_DOMAIN_CONTROL_JOB || control.stateTime >= brief_call_ms ||
           virDomainGetJobInfo(domain, &job) != 0 || job.type != VIR_DOMAIN_JOB_NONE;
}

/// A frozen agent answers this command too.
void ask_agent(virDomainPtr domain, GuestState& state) {
    using Agent = GuestState::Agent;
    constexpr int timeout_seconds = 5;
    const OwnedText answer(
        virDomainQemuAgentCommand(domain, R"({"execute":"guest-fsfreeze-status"})", timeout_seconds,
                                  0),
        std::free);
    const int code = virGetLastErrorCode();
    const std::string text = answer ? answer.get() : virGetLastErrorMessage();
    const auto says = [&](std::string_view words) { return text.find(words) != text.npos; };
    if (answer || says("unable to execute QEMU agent command"))
        state.agent = answer && says("frozen") ? Agent::frozen : Agent::answers;
    else if (code == VIR_ERR_ARGUMENT_UNSUPPORTED)
        state.agent = Agent::absent;
    else if (code == VIR_ERR_OPERATION_TIMEOUT)  // another command holds the agent
        state.is_busy = true;
    else if (code == VIR_ERR_AGENT_UNRESPONSIVE || code == VIR_ERR_AGENT_UNSYNCED ||
             says("guest agent"))  // newer versions have more codes for its silence
        state.agent = Agent::silent;
    else
        state.error = Error{libvirt_error()};
}

/// Received packets do not count: the network sends broadcasts to a dead guest too.
std::optional<std::uint64_t> activity_of(virDomainPtr domain) {
    std::array<virDomainPtr, 2> domains{domain, nullptr};
    virDomainStatsRecordPtr* records = nullptr;
    const int count = virDomainListGetStats(
        domains.data(), VIR_DOMAIN_STATS_BLOCK | VIR_DOMAIN_STATS_INTERFACE, &records, 0);
    std::uint64_t sum = 0;
    bool has_disks = false;
    for (int i = 0; count == 1 && i < records[0]->nparams; ++i) {
        const virTypedParameter& counter = records[0]->params[i];
        const std::string_view name = counter.field;
        const bool is_disk = name.ends_with(".rd.reqs") || name.ends_with(".wr.reqs");
        if (is_disk || name.ends_with(".tx.pkts")) sum += counter.value.ul;
        has_disks = has_disks || is_disk;
    }
    virDomainStatsRecordListFree(records);
    return has_disks ? std::optional(sum) : std::nullopt;
}

std::string ask_monitor(virDomainPtr domain, const std::string& command,
                        const std::string& arguments) {
    const std::string line =
        fmt::format(R"({{"execute":"{}","arguments":{}}})", command, arguments);
    char* reply = nullptr;
    virDomainQemuMonitorCommand(domain, line.c_str(), &reply, 0);
    const OwnedText owned(reply, std::free);
    return owned ? owned.get() : "";
}

/// libvirt has no call of its own for this.
bool awaits_disk(virDomainPtr domain) {
    const auto monitor = std::bind_front(ask_monitor, domain);
    return qemu::awaits_disk(monitor, [] { std::this_thread::sleep_for(disk_wait_min); });
}

/// The bulk statistics would also ask for the image's size, which waits for its storage.
std::optional<domain::WriteCount> write_count_of(virDomainPtr domain, const std::string& target) {
    constexpr int counters_max = 16;
    std::array<virTypedParameter, counters_max> counters{};
    int count = counters_max;
    if (virDomainBlockStatsFlags(domain, target.c_str(), counters.data(), &count, 0) != 0)
        return std::nullopt;
    const auto value_of = [&](const char* name) {
        long long value = 0;
        virTypedParamsGetLLong(counters.data(), count, name, &value);
        return static_cast<std::uint64_t>(value);
    };
    return domain::WriteCount{value_of(VIR_DOMAIN_BLOCK_STATS_WRITE_REQ),
                              value_of(VIR_DOMAIN_BLOCK_STATS_FLUSH_REQ)};
}

}  // namespace

domain::WriteCounts libvirt_write_counts(const Connection& connection, const VmUuid& uuid) {
    const Domain guest = domain_of(connection, uuid);
    virDomainControlInfo control{};
    if (!guest || virDomainGetControlInfo(guest.get(), &control, 0) != 0 ||
        control.state != VIR_DOMAIN_CONTROL_OK)
        return {};
    domain::WriteCounts counts;
    for (const domain::Disk& disk : domain::disks_of(xml_of(guest.get(), 0))) {
        if (!disk.may_hold_requests()) continue;
        if (const auto count = write_count_of(guest.get(), disk.target))
            counts[disk.target] = *count;
    }
    return counts;
}

domain::BusyQueues libvirt_busy_queues(const Connection& connection, const VmUuid& uuid) {
    const Domain guest = domain_of(connection, uuid);
    if (!guest || has_job(guest.get())) return {};
    return qemu::busy_queues(std::bind_front(ask_monitor, guest.get()));
}

GuestState libvirt_guest_state(const Connection& connection, const VmUuid& uuid) {
    const Domain domain = domain_of(connection, uuid);
    if (!domain) return {.error = Error{libvirt_error()}};
    GuestState state{.is_busy = has_job(domain.get())};
    if (state.is_busy) return state;
    ask_agent(domain.get(), state);
    state.awaits_disk = awaits_disk(domain.get());
    state.hides_requests = qemu::hides_requests(std::bind_front(ask_monitor, domain.get()));
    state.activity = activity_of(domain.get());
    return state;
}

bool libvirt_drain_disks(const Connection& connection, const VmUuid& uuid) {
    const Domain domain = domain_of(connection, uuid);
    return domain && qemu::drain_disks(std::bind_front(ask_monitor, domain.get()));
}

Screenshot libvirt_screenshot(const Connection& connection, const VmUuid& uuid,
                              const std::string& stem) {
    const Domain domain = domain_of(connection, uuid);
    if (!domain) return tl::unexpected(libvirt_error());
    const std::unique_ptr<virStream, decltype(&virStreamFree)> stream(
        virStreamNew(connection.get(), 0), virStreamFree);
    const OwnedText type(stream ? virDomainScreenshot(domain.get(), stream.get(), 0, 0) : nullptr,
                         std::free);
    if (!type && virGetLastErrorCode() == VIR_ERR_OPERATION_INVALID) return "";
    if (!type) return tl::unexpected(libvirt_error());
    const std::string path = stem + (std::string_view(type.get()) == "image/png" ? ".png" : ".ppm");
    std::ofstream file(path, std::ios::binary);
    const auto write = [](virStreamPtr, const char* data, std::size_t bytes, void* to) {
        const bool is_written = static_cast<std::ofstream*>(to)
                                    ->write(data, static_cast<std::streamsize>(bytes))
                                    .good();
        return is_written ? static_cast<int>(bytes) : -1;
    };
    if (virStreamRecvAll(stream.get(), write, &file) == 0 && virStreamFinish(stream.get()) == 0 &&
        file.flush())
        return path;
    std::remove(path.c_str());
    return tl::unexpected(file ? libvirt_error() : path + " cannot be written");
}

}  // namespace inquest::vmguard
