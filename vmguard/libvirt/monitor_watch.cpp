#include "vmguard/libvirt/monitor_watch.hpp"

#include <chrono>
#include <fstream>

namespace inquest::vmguard {
namespace {

/// libvirtd stops reading a connection that has five open calls, and so misses its keepalives.
constexpr unsigned pings_max = 4;
constexpr Duration ping_interval = std::chrono::seconds(5);
/// The command of another client may take long by itself, as the deletion of a snapshot does.
constexpr Duration foreign_command_timeout = std::chrono::minutes(5);

/// Of its main thread: T is stopped, D an uninterruptible wait.
char process_state(int pid) {
    std::string stat;
    std::getline(std::ifstream("/proc/" + std::to_string(pid) + "/stat"), stat);
    const std::size_t name_end = stat.rfind(") ");
    return name_end == stat.npos ? '?' : stat[name_end + 2];
}

}  // namespace

MonitorWatch::MonitorWatch(const std::string& uri) : pinging_(uri, pings_max) {}

bool MonitorWatch::is_silent(virDomainPtr domain, const ListedVm& vm, Instant now) {
    Watched& watched = watched_[vm.uuid];
    if (watched.pid != vm.pid) watched = {.pid = vm.pid, .next_ping = now};
    if (watched.is_pinging && !*watched.is_pinging)
        watched = {.pid = vm.pid, .next_ping = watched.next_ping, .has_job = watched.has_job};
    if (watched.is_pinging || now >= watched.next_ping) {
        watched.next_ping = after(now, ping_interval);
        ping(domain, vm.uuid, watched);
    }
    const char state = watched.is_pinging ? process_state(vm.pid) : '?';
    if (state != 'T' && state != 'D')
        watched.blocked_since.reset();
    else if (!watched.blocked_since)
        watched.blocked_since = now;
    return watched.is_unanswered ||
           (watched.blocked_since && now >= after(*watched.blocked_since, qemu_silence_timeout));
}

bool MonitorWatch::has_job(const VmUuid& uuid) const {
    const auto watched = watched_.find(uuid);
    return watched != watched_.end() && *watched->second.has_job;
}

/// libvirt tells, without asking QEMU, how long the monitor has owed an answer. During a migration,
/// a backup, a snapshot or a save it names the job instead.
void MonitorWatch::ping(virDomainPtr domain, const VmUuid& uuid, Watched& watched) {
    virDomainControlInfo control{};
    if (virDomainGetControlInfo(domain, &control, 0) != 0) return;
    const bool is_occupied = control.state == VIR_DOMAIN_CONTROL_OCCUPIED;
    const bool owes_at_once =
        is_occupied && (watched.is_pinging || process_state(watched.pid) == 'T');
    const Duration timeout = owes_at_once ? qemu_silence_timeout : foreign_command_timeout;
    watched.is_unanswered = is_occupied && std::chrono::milliseconds(control.stateTime) >= timeout;
    if (control.state == VIR_DOMAIN_CONTROL_JOB) {
        watched.blocked_since.reset();
        *watched.has_job = true;
    }
    if (control.state != VIR_DOMAIN_CONTROL_OK || watched.is_pinging) return;
    watched.is_pinging = std::make_shared<std::atomic<bool>>(true);
    pinging_.take([uuid, flag = watched.is_pinging, is_busy = watched.has_job](
                      const Connection& connection, const std::string&) {
        virDomainBlockStatsStruct stats{};
        if (const Domain pinged = domain_of(connection, uuid)) {
            virDomainBlockStats(pinged.get(), "", &stats, sizeof stats);
            virDomainJobInfo job{};
            if (virDomainGetJobInfo(pinged.get(), &job) == 0)
                *is_busy = job.type != VIR_DOMAIN_JOB_NONE;
        }
        *flag = false;
    });
}

}  // namespace inquest::vmguard
