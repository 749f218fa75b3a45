#include "vmguard/libvirt/move.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "vmguard/libvirt/peer.hpp"
#include "vmguard/libvirt/stalled_migration.hpp"
#include "vmguard/libvirt/start.hpp"
#include "vmguard/libvirt/xml/marking.hpp"
#include "vmguard/libvirt/xml/migration.hpp"
#include "vmguard/qemu/migration_stream.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <libvirt/libvirt-qemu.h>
#include <libvirt/virterror.h>
#include <thread>

namespace inquest::vmguard {
namespace {

using Cause = FailedMove::Cause;

constexpr Duration job_poll_interval = std::chrono::milliseconds(200);
/// An aborted job lasts until libvirtd gives up on a lost destination, by default after 30 s.
constexpr Duration abort_timeout = std::chrono::seconds(90);
/// A guest that is still paused this long after an abort is stuck.
constexpr Duration resume_timeout = std::chrono::seconds(2);
/// An aborted job of a running guest that lasts this long no longer waits for its destination.
constexpr Duration stuck_job_timeout = std::chrono::seconds(35);

/// Marks only the live domain, so the mark ends with its QEMU.
bool set_handover(virDomainPtr domain, const std::optional<Handover>& handover) {
    const std::string element = handover ? to_text(*handover) : "";
    return virDomainSetMetadata(domain, VIR_DOMAIN_METADATA_ELEMENT,
                                handover ? element.c_str() : nullptr, handover ? mark_key : nullptr,
                                handover_uri, VIR_DOMAIN_AFFECT_LIVE) == 0;
}

bool has_migrated(virDomainPtr domain) {
    int state = 0, reason = 0;
    return virDomainGetState(domain, &state, &reason, 0) == 0 && state == VIR_DOMAIN_SHUTOFF &&
           reason == VIR_DOMAIN_SHUTOFF_MIGRATED;
}

bool is_paused_by_migration(virDomainPtr domain) {
    int state = 0, reason = 0;
    return virDomainGetState(domain, &state, &reason, 0) == 0 && state == VIR_DOMAIN_PAUSED &&
           reason == VIR_DOMAIN_PAUSED_MIGRATION;
}

/// Returns QEMU's reply; empty if there is none. libvirt logs the domain as tainted by it.
std::string tell_monitor(virDomainPtr domain, const char* command) {
    char* reply = nullptr;
    virDomainQemuMonitorCommand(domain, command, &reply, VIR_DOMAIN_QEMU_MONITOR_COMMAND_DEFAULT);
    std::string text = reply == nullptr ? "" : reply;
    std::free(reply);
    return text;
}

/// QEMU 7.2 misses an abort that arrives just as it pauses for the switchover. Its migration thread
/// then waits for ever in the state `cancelling`, with the guest paused. This command wakes the
/// thread, and QEMU refuses it in any other state.
void wake_cancelled_migration(virDomainPtr domain) {
    tell_monitor(domain, R"({"execute":"migrate-continue","arguments":{"state":"cancelling"}})");
}

/// An abort at the switchover can resume the guest before libvirt 9.0 has looked for its pause.
/// libvirt then waits for ever for QEMU's STOP event (qemuMigrationSrcRun). This sends one, and
/// libvirt ends its job and resumes the guest. If it was waiting for something else, this does.
/// False: QEMU is not in that state, or does not answer.
bool wake_stuck_job(virDomainPtr domain) {
    const auto qemu_is = [&](const char* query, const std::string& status) {
        return tell_monitor(domain, query).find(R"("status":")" + status + '"') != status.npos;
    };
    constexpr const char* migration = R"({"execute":"query-migrate"})";
    constexpr const char* guest = R"({"execute":"query-status"})";
    if (!qemu_is(migration, "cancelled") || !qemu_is(guest, "running")) return false;
    tell_monitor(domain, R"({"execute":"stop"})");
    for (const Instant end = after(read_clocks().now, resume_timeout); read_clocks().now < end;) {
        std::this_thread::sleep_for(job_poll_interval);
        if (qemu_is(guest, "running")) return true;
    }
    if (qemu_is(migration, "cancelled")) tell_monitor(domain, R"({"execute":"cont"})");
    return true;
}

ActionResult failed_move(const ActionRequest& request, std::string why,
                         Cause cause = Cause::error) {
    return {request.action, request.uuid,
            ActionError{ActionError::Kind::failed, std::move(why), cause}};
}

ActionResult aborted_move(const ActionRequest& request) {
    return failed_move(request, "the migration was aborted", Cause::cancelled);
}

ActionResult stalled_move(const ActionRequest& request) {
    return result_of(request, Error{qemu::stall_text}, ActionError::Kind::stalled);
}

ActionResult unanswered_move(const ActionRequest& request, std::string why) {
    return result_of(request, Error{std::move(why)}, ActionError::Kind::unanswered);
}

/// Classifies the error of this thread's last libvirt call.
ActionResult refused_move(const ActionRequest& request) {
    const int code = virGetLastErrorCode();
    if (code == VIR_ERR_OPERATION_ABORTED) return aborted_move(request);
    const bool is_permanent = code == VIR_ERR_MIGRATE_UNSAFE || code == VIR_ERR_CPU_INCOMPATIBLE ||
                              says_unmigratable(virGetLastErrorMessage());
    return failed_move(request, libvirt_error(),
                       is_permanent ? Cause::needs_restart : Cause::error);
}

/// QEMU's own stream is not encrypted, so it takes only a path that the administrator expects.
ActionResult migrate(virDomainPtr domain, const ActionRequest& request, const MigrationRoute& route,
                     const wire::MigrationPath& path) {
    const bool is_tunnelled = route.is_managed || path.rank == wire::MigrationPath::Rank::other;
    const std::string to = peer_uri(route.uri, path.address);
    virTypedParameterPtr parameters = nullptr;
    int count = 0;
    int capacity = 0;
    // Use the destination's known address, not what its host name resolves to here.
    if (!is_tunnelled)
        virTypedParamsAddString(&parameters, &count, &capacity, VIR_MIGRATE_PARAM_URI,
                                ("tcp://" + uri_host(path.address)).c_str());
    unsigned flags = VIR_MIGRATE_LIVE | VIR_MIGRATE_PEER2PEER | VIR_MIGRATE_PAUSED |
                     VIR_MIGRATE_PERSIST_DEST | VIR_MIGRATE_ABORT_ON_ERROR |
                     VIR_MIGRATE_AUTO_CONVERGE;
    if (is_tunnelled) flags |= VIR_MIGRATE_TUNNELLED;
    const bool is_done = virDomainMigrateToURI3(domain, to.c_str(), parameters,
                                                static_cast<unsigned>(count), flags) == 0;
    const ActionResult result =
        is_done ? ActionResult{request.action, request.uuid} : refused_move(request);
    virTypedParamsFree(parameters, count);
    return result;
}

/// libvirt's errors when one side refuses the other's certificate.
bool says_untrusted(const std::string& message) {
    constexpr std::array errors{"TLS handshake failed", "Failed to verify peer's certificate",
                                "Unable to read TLS confirmation", "server verification"};
    return std::ranges::any_of(
        errors, [&](const char* words) { return message.find(words) != message.npos; });
}

bool says_unconnected(const std::string& message) {
    return says_untrusted(message) || message.find("unable to connect to server") != message.npos;
}

/// A late renewal of the cluster's own certificates is no reason to restart a VM.
Cause cause_without_peer(const MigrationRoute& route, const std::string& why) {
    return route.is_managed && says_untrusted(why) ? Cause::error : Cause::needs_restart;
}

/// libvirtd opens a connection of its own, and a key change may have renewed one node's certificate
/// since the guard has connected. Nothing has reached the destination then.
ActionResult migrate_across_renewal(virDomainPtr domain, const ActionRequest& request,
                                    const MigrationRoute& route, const wire::MigrationPath& path,
                                    Migrations& migrations) {
    const std::jthread stall_watch = end_migration_if_stalled(domain, path.address, migrations);
    const Instant end = after(read_clocks().now, renewal_patience);
    for (;;) {
        ActionResult result = migrate(domain, request, route, path);
        const bool is_unconnected = result.error && says_unconnected(result.error->message);
        if (!is_unconnected || !route.is_managed || read_clocks().now >= end) return result;
        std::this_thread::sleep_for(std::chrono::seconds(1));
        if (migrations.is_aborted(request.uuid)) return result;
    }
}

/// Returns null if no path leads there.
Connection connect_again(const MigrationRoute& route, const ActionRequest& request) {
    const auto peer = connect_by_route({route.uri}, wire::allowed_paths(request.paths));
    return peer ? peer->connection : nullptr;
}

/// The VM is gone here, so the destination has the only copy.
bool complete_handover(const Connection& destination, const MigrationRoute& route,
                       const ActionRequest& request) {
    const Connection alive =
        virConnectIsAlive(destination.get()) == 1 ? destination : connect_again(route, request);
    if (!alive) return false;
    const Domain copy = domain_of(alive, request.uuid);
    return copy && set_handover(copy.get(), Handover{request.epoch, true});
}

/// libvirtd continues a migration after the guard that started it has died. Returns its result;
/// nullopt if there is none, or if it fails.
std::optional<ActionResult> await_earlier_job(virDomainPtr domain, const ActionRequest& request,
                                              const MigrationRoute& route, Migrations& migrations) {
    const std::jthread stall_watch = end_migration_if_stalled(domain, request.to, migrations);
    OutgoingJob job = outgoing_job(domain);
    if (job && !*job) return std::nullopt;
    for (; job && *job; job = outgoing_job(domain)) std::this_thread::sleep_for(job_poll_interval);
    if (!job) return unanswered_move(request, job.error());
    if (!has_migrated(domain))
        return migrations.is_aborted(request.uuid) ? std::optional(aborted_move(request))
                                                   : std::nullopt;
    // Only the copy proves that the earlier job had the same destination.
    const Connection destination = connect_again(route, request);
    if (destination && complete_handover(destination, route, request))
        return ActionResult{request.action, request.uuid};
    return unanswered_move(request,
                           "an earlier migration has completed, and its copy is not found");
}

}  // namespace

OutgoingJob outgoing_job(virDomainPtr domain) {
    int type = VIR_DOMAIN_JOB_NONE, count = 0, operation = VIR_DOMAIN_JOB_OPERATION_UNKNOWN;
    virTypedParameterPtr stats = nullptr;
    if (virDomainGetJobStats(domain, &type, &stats, &count, 0) != 0) {
        // libvirt has no job statistics for an incoming migration.
        if (is_no_such_domain() || virGetLastErrorCode() == VIR_ERR_OPERATION_UNSUPPORTED)
            return std::nullopt;
        const std::string error = libvirt_error();
        if (virDomainIsActive(domain) == 0 || is_no_such_domain()) return std::nullopt;
        return tl::unexpected(error);
    }
    const auto statistic = [&](const char* name) {
        unsigned long long value = 0;
        virTypedParamsGetULLong(stats, count, name, &value);
        return std::uint64_t{value};
    };
    virTypedParamsGetInt(stats, count, VIR_DOMAIN_JOB_OPERATION, &operation);
    const MigrationProgress progress{statistic(VIR_DOMAIN_JOB_DATA_PROCESSED),
                                     statistic(VIR_DOMAIN_JOB_DATA_REMAINING),
                                     statistic(VIR_DOMAIN_JOB_MEMORY_BPS)};
    virTypedParamsFree(stats, count);
    if (type == VIR_DOMAIN_JOB_NONE || operation != VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT)
        return std::nullopt;
    return progress;
}

ActionResult libvirt_move(const Connection& connection, const ActionRequest& request,
                          const MigrationRoute& route, Migrations& migrations) {
    const auto is_aborted = [&] { return migrations.is_aborted(request.uuid); };
    const Domain domain = domain_of(connection, request.uuid);
    if (!domain) return failed_move(request, libvirt_error());
    if (const auto earlier = await_earlier_job(domain.get(), request, route, migrations))
        return *earlier;

    const auto destination = connect_by_route(
        route, paths_for_memory(route, wire::allowed_paths(request.paths)), is_aborted);
    if (is_aborted()) return aborted_move(request);
    if (!destination)
        return failed_move(request, destination.error(),
                           cause_without_peer(route, destination.error()));
    // libvirt refuses a VM that the destination still has under an earlier name.
    if (const Domain old = domain_of(destination->connection, request.uuid)) {
        if (auto error = rename_inactive(old.get(), virDomainGetName(domain.get())))
            return failed_move(request, std::move(error->message));
    }
    if (!migrations.try_start(request.uuid)) return aborted_move(request);
    if (!set_handover(domain.get(), Handover{request.epoch, false}))
        return failed_move(request, libvirt_error());

    const ActionResult result =
        migrate_across_renewal(domain.get(), request, route, destination->path, migrations);
    if (result.error) {
        const OutgoingJob job = outgoing_job(domain.get());
        if (!job || *job) return unanswered_move(request, result.error->message);
        if (!has_migrated(domain.get())) {
            set_handover(domain.get(), std::nullopt);
            if (is_aborted()) return aborted_move(request);
            return migrations.has_met_stall(request.uuid) ? stalled_move(request) : result;
        }
    }
    // A failure is tolerable: the release in the ledger also confirms the copy.
    complete_handover(destination->connection, route, request);
    return {request.action, request.uuid};
}

/// Repeats the abort, because libvirt ignores one for a job that is about to begin.
ActionResult libvirt_abort_move(const Connection& connection, const ActionRequest& request,
                                Migrations& migrations) {
    const Domain domain = domain_of(connection, request.uuid);
    if (!domain)
        return is_no_such_domain() ? ActionResult{request.action, request.uuid}
                                   : unanswered_move(request, libvirt_error());
    const std::jthread stall_watch = end_migration_if_stalled(domain.get(), "", migrations);
    const Instant end = after(read_clocks().now, abort_timeout);
    bool is_inherited = false;
    Instant wake_due = after(read_clocks().now, resume_timeout);
    Instant stuck_at = after(read_clocks().now, stuck_job_timeout);
    for (; read_clocks().now < end; std::this_thread::sleep_for(job_poll_interval)) {
        const bool is_own = migrations.started_vms().contains(request.uuid);
        // The guard has requested a new move since.
        if (is_own && !migrations.is_aborted(request.uuid)) return {request.action, request.uuid};
        const OutgoingJob job = outgoing_job(domain.get());
        if (!job) return unanswered_move(request, job.error());
        if (*job) {
            is_inherited = !is_own;
            virDomainAbortJob(domain.get());
            const bool is_paused = is_paused_by_migration(domain.get());
            const bool is_stuck = is_paused && read_clocks().now >= wake_due;
            if (is_stuck) wake_cancelled_migration(domain.get());
            if (is_stuck || !is_paused) wake_due = after(read_clocks().now, resume_timeout);
            if (read_clocks().now >= stuck_at && wake_stuck_job(domain.get())) stuck_at = never;
        } else if (!is_own) {
            if (is_inherited) set_handover(domain.get(), std::nullopt);
            return {request.action, request.uuid};
        }
    }
    return unanswered_move(request, "libvirt has not ended the migration");
}

}  // namespace inquest::vmguard
