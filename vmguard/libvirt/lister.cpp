#include "vmguard/libvirt/lister.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "heartbeat/wire/bytes/binary_text.hpp"
#include "vmguard/domain/xml_document.hpp"
#include "vmguard/libvirt/move.hpp"
#include "vmguard/libvirt/xml/comparing.hpp"
#include "vmguard/libvirt/xml/consoles.hpp"
#include "vmguard/libvirt/xml/marking.hpp"
#include "vmguard/libvirt/xml/needs.hpp"
#include "vmguard/rules/hook_question.hpp"
#include "vmguard/storage/host_memory.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <cstring>
#include <libvirt/virterror.h>
#include <memory>
#include <string_view>
#include <vector>

namespace inquest::vmguard {
namespace {

using RunState = ListedVm::RunState;

constexpr Duration traits_last = std::chrono::minutes(1);
constexpr Duration names_patience = std::chrono::seconds(2);
/// A VM runs for a moment after each try to resume it. After this time its error has ended.
constexpr Duration disk_errors_kept = std::chrono::seconds(5);
/// The last save of a transient domain's passwords comes after its end.
constexpr Duration unlisted_kept = std::chrono::minutes(10);

/// VIR_DOMAIN_PAUSED_API_ERROR, of libvirt 9.2 and later.
constexpr int paused_by_failed_call = 14;

struct FreeText {
    void operator()(char* text) const { std::free(text); }
};

/// A domain without an id does not run, whatever state it is kept in. While it starts it has one
/// already, and is still said to be off.
RunState judged(int state, int reason, bool has_id) {
    if (!has_id) {
        const bool migrated = state == VIR_DOMAIN_SHUTOFF && reason == VIR_DOMAIN_SHUTOFF_MIGRATED;
        return migrated ? RunState::migrated : RunState::off;
    }
    if (state == VIR_DOMAIN_CRASHED) return RunState::crashed;
    if (state == VIR_DOMAIN_PMSUSPENDED) return RunState::suspended;
    if (state != VIR_DOMAIN_PAUSED) return RunState::running;
    switch (reason) {
        case VIR_DOMAIN_PAUSED_IOERROR: return RunState::io_error;
        // What it does by itself, and ends by itself.
        case VIR_DOMAIN_PAUSED_STARTING_UP:
        case VIR_DOMAIN_PAUSED_SHUTTING_DOWN:
        case VIR_DOMAIN_PAUSED_SNAPSHOT:
        case VIR_DOMAIN_PAUSED_SAVE:
        case VIR_DOMAIN_PAUSED_DUMP: return RunState::running;
        default: return RunState::paused;
    }
}

ListedVm::End end_by_reason(int reason) {
    switch (reason) {
        case VIR_DOMAIN_SHUTOFF_SHUTDOWN: return ListedVm::End::shut_down;
        case VIR_DOMAIN_SHUTOFF_DESTROYED: return ListedVm::End::destroyed;
        case VIR_DOMAIN_SHUTOFF_SAVED: return ListedVm::End::saved;
        case VIR_DOMAIN_SHUTOFF_FROM_SNAPSHOT: return ListedVm::End::reverted;
        default: return ListedVm::End::unknown;
    }
}

DiskErrors failed_disks(virDomainPtr domain) {
    std::array<virDomainDiskError, 16> errors{};
    const int count =
        virDomainGetDiskErrors(domain, errors.data(), static_cast<unsigned>(errors.size()), 0);
    std::string names;
    bool is_full = false;
    for (int i = 0; i < count; ++i) {
        const virDomainDiskError& error = errors[static_cast<std::size_t>(i)];
        const std::unique_ptr<char, FreeText> name(error.disk);
        names += (names.empty() ? "" : ", ") + std::string(name.get());
        if (error.error != VIR_DOMAIN_DISK_ERROR_NO_SPACE) continue;
        names += " (no space left)";
        is_full = true;
    }
    return {names.empty() ? unnamed_disk : names, is_full};
}

bool has_pausing_watchdog(const std::string& xml) {
    return XmlDocument(xml).root.child("devices").find_child_by_attribute("watchdog", "action",
                                                                          "pause");
}

int parameter(const virDomainStatsRecord& record, std::string_view name) {
    for (int i = 0; i < record.nparams; ++i) {
        if (name == record.params[i].field) return record.params[i].value.i;
    }
    return 0;
}

/// libvirt's own figures count the memory of guests with shared access as cache, and so as free.
void weigh(const Connection& connection, Listing& listing) {
    std::vector<storage::GuestMemory> guests;
    for (const ListedVm& vm : listing.vms) {
        if (!vm.live.empty() && !huge_page_kib_of(vm.live))
            guests.push_back({vm.pid, size_of(vm.live).memory_mib});
    }
    listing.memory = storage::host_memory(guests);
    virNodeInfo info{};
    if (virNodeGetInfo(connection.get(), &info) == 0)
        listing.vcpus = static_cast<std::uint16_t>(info.cpus);
}

/// After the states: libvirt notes an image only when the domain has ended. False: a call has
/// failed.
bool add_images(const Connection& connection, std::vector<ListedVm>& vms) {
    const auto saved = all_domains(connection, VIR_CONNECT_LIST_DOMAINS_MANAGEDSAVE);
    const auto with_snapshots =
        saved ? all_domains(connection, VIR_CONNECT_LIST_DOMAINS_HAS_SNAPSHOT) : std::nullopt;
    if (!with_snapshots) return false;
    std::map<VmUuid, ListedVm*> by_uuid;
    for (ListedVm& vm : vms) by_uuid[vm.uuid] = &vm;
    for (const Domain& domain : *saved) {
        if (ListedVm* vm = by_uuid[uuid_of(domain.get())]) vm->has_saved_memory = true;
    }
    for (const Domain& domain : *with_snapshots) {
        if (ListedVm* vm = by_uuid[uuid_of(domain.get())])
            vm->snapshots =
                static_cast<std::uint32_t>(std::max(0, virDomainSnapshotNum(domain.get(), 0)));
    }
    return true;
}

}  // namespace

Listing DomainLister::take(const Connection& connection) {
    const service::ShortageWatch watch;
    Listing listing{.asked = read_clocks().now, .error = watch.error()};
    if (listing.error) return listing;
    const std::set<VmUuid> started_vms = migrations_->started_vms();
    virDomainStatsRecordPtr* records = nullptr;
    const int count =
        virConnectGetAllDomainStats(connection.get(), VIR_DOMAIN_STATS_STATE, &records, 0);
    if (count < 0) {
        listing.error = Error{libvirt_error()};
        return listing;
    }
    for (int i = 0; i < count; ++i) {
        const virDomainStatsRecord& record = *records[i];
        ListedVm seen{.uuid = uuid_of(record.dom), .name = virDomainGetName(record.dom)};
        if (wire::uuid_text(seen.uuid) == trial_uuid) continue;
        const bool has_id = virDomainGetID(record.dom) != static_cast<unsigned>(-1);
        const int reason = parameter(record, "state.reason");
        seen.run_state = judged(parameter(record, "state.state"), reason, has_id);
        if (seen.run_state == RunState::io_error) {
            const DiskErrors errors = failed_disks_of(seen.uuid, listing.asked);
            seen.storage = errors.names;
            seen.is_storage_full = errors.is_full;
        } else {
            forget_disk_errors(seen.uuid, listing.asked);
        }
        seen.interrupted = seen.run_state == RunState::paused && reason == paused_by_failed_call;
        if (seen.run_state == RunState::off) seen.end = end_by_reason(reason);
        // What is handed over is paused, and no event tells when that is done.
        const bool starts_up = has_id && parameter(record, "state.state") == VIR_DOMAIN_PAUSED &&
                               reason == VIR_DOMAIN_PAUSED_STARTING_UP;
        if (seen.run_state == RunState::paused || starts_up) look_again_at(seen.uuid);
        if (!describe(record.dom, seen, listing.asked))
            listing.error = Error{"libvirt cannot describe " + seen.name + ": " + libvirt_error()};
        // A copy that migrates in keeps that reason until all memory is here, which may be never.
        if (starts_up && seen.handover) seen.run_state = RunState::paused;
        seen.is_halted = starts_up && !seen.handover;
        follow_migration(seen, started_vms.contains(seen.uuid), listing.asked);
        // QEMU stops the guest to send the last pages, and libvirt resumes it if that fails.
        if (seen.migration && seen.run_state == RunState::paused &&
            reason == VIR_DOMAIN_PAUSED_MIGRATION) {
            seen.run_state = RunState::running;
            seen.is_halted = true;
        }
        follow_guest(record.dom, seen, parameter(record, "state.state"), reason, listing.asked);
        listing.vms.push_back(std::move(seen));
    }
    virDomainStatsRecordListFree(records);
    std::sort(listing.vms.begin(), listing.vms.end(),
              [](const ListedVm& a, const ListedVm& b) { return a.uuid < b.uuid; });
    if (!add_images(connection, listing.vms)) listing.error = Error{libvirt_error()};
    weigh(connection, listing);
    if (virConnectIsAlive(connection.get()) != 1)
        listing.error = Error{"libvirt disconnected during the query"};
    if (auto shortage = watch.error()) listing.error = std::move(shortage);
    if (!listing.error) lifecycles_.complete(listing);
    if (!listing.error) forget_unlisted(listing);
    return listing;
}

void DomainLister::forget_unlisted(const Listing& listing) {
    const std::lock_guard lock(mutex_);
    for (const ListedVm& vm : listing.vms) last_listed_[vm.uuid] = listing.asked;
    std::erase_if(last_listed_, [&](const auto& one) {
        if (listing.asked < after(one.second, unlisted_kept)) return false;
        known_.erase(one.first);
        failed_.erase(one.first);
        passwords_.erase(one.first);
        progress_.erase(one.first);
        monitors_.forget(one.first);
        return true;
    });
}

void DomainLister::follow_guest(virDomainPtr domain, ListedVm& vm, int state, int reason,
                                Instant now) {
    if (state == VIR_DOMAIN_RUNNING && vm.marked && !vm.migration)
        vm.is_silent = monitors_.is_silent(domain, vm, now);
    else
        monitors_.forget(vm.uuid);
    vm.has_job = monitors_.has_job(vm.uuid);
    if (state == VIR_DOMAIN_CRASHED && reason == VIR_DOMAIN_CRASHED_PANICKED)
        vm.fault = ListedVm::Fault::panic;
    if (state != VIR_DOMAIN_PAUSED || reason != VIR_DOMAIN_PAUSED_WATCHDOG) return;
    vm.fault = ListedVm::Fault::watchdog;
    // The action `dump` pauses the guest too, and libvirt resumes it.
    vm.run_state = has_pausing_watchdog(vm.live) ? RunState::crashed : RunState::running;
}

/// The migration of an earlier guard shows by the mark that it has left.
void DomainLister::follow_migration(ListedVm& vm, bool is_launched, Instant now) {
    const bool is_marked = vm.handover && !vm.handover->complete;
    if (!is_active(vm.run_state) || (!is_launched && !is_marked)) return forget_migration(vm.uuid);
    vm.migration = progress_of(vm.uuid, now);
    if (is_launched && !vm.migration) vm.migration.emplace();
}

/// Returns the last answer, and asks for the next.
std::optional<MigrationProgress> DomainLister::progress_of(const VmUuid& uuid, Instant now) {
    const std::lock_guard lock(mutex_);
    Progress& progress = progress_[uuid];
    if (progress.asked) return progress.last;
    progress.asked = now;
    asking_.take(
        [self = shared_from_this(), uuid, now](const Connection& connection, const std::string&) {
            const Domain domain = domain_of(connection, uuid);
            const OutgoingJob job = outgoing_job(domain.get());
            const std::lock_guard answered(self->mutex_);
            const auto found = self->progress_.find(uuid);
            if (found != self->progress_.end() && found->second.asked == now)
                found->second = {job.value_or(found->second.last), std::nullopt};
        });
    return progress.last;
}

void DomainLister::forget_migration(const VmUuid& uuid) {
    const std::lock_guard lock(mutex_);
    progress_.erase(uuid);
}

void DomainLister::forget_disk_errors(const VmUuid& uuid, Instant now) {
    const std::lock_guard lock(mutex_);
    const auto found = failed_.find(uuid);
    if (found != failed_.end() && now >= after(found->second.seen, disk_errors_kept))
        found->second.errors = {};
}

DiskErrors DomainLister::failed_disks_of(const VmUuid& uuid, Instant now) {
    const std::lock_guard lock(mutex_);
    FailedDisks& failed = failed_[uuid];
    failed.seen = now;
    if (!failed.asked) {
        failed.asked = now;
        asking_.take(
            [self = shared_from_this(), uuid](const Connection& connection, const std::string&) {
                DiskErrors errors = failed_disks(domain_of(connection, uuid).get());
                const std::lock_guard answered(self->mutex_);
                self->failed_[uuid].errors = std::move(errors);
                self->failed_[uuid].asked.reset();
            });
    }
    const bool is_silent =
        failed.errors.names.empty() && now >= after(*failed.asked, names_patience);
    return is_silent ? DiskErrors{unnamed_disk} : failed.errors;
}

bool DomainLister::describe(virDomainPtr domain, ListedVm& vm, Instant now) {
    const std::optional<Traits> traits = traits_of(domain, vm.uuid, now);
    if (!traits) return false;
    // libvirt sends no event for a snapshot.
    const auto defined =
        traits->marked ? definition_of(domain, VIR_DOMAIN_XML_SECURE) : traits->defined;
    if (!defined) return false;
    std::string live;
    if (is_active(vm.run_state)) {
        vm.pid = qemu_pid(vm.name);
        live = xml_of(domain, VIR_DOMAIN_XML_SECURE);
        const int runs = live.empty() ? -1 : virDomainIsActive(domain);
        if (runs < 0 && !is_no_such_domain()) return false;
        // A domain that has just ended shows its definition, which may name other disks.
        if (runs != 1) live.clear();
    }
    vm.marked = traits->marked;
    vm.autostart = traits->autostart;
    vm.handover = traits->handover;
    vm.defined = with_masked_passwords(*defined);
    vm.live = with_masked_passwords(live);
    std::string passwords = console_passwords(*defined, live);
    const std::lock_guard lock(mutex_);
    passwords_[vm.uuid] = std::move(passwords);
    return true;
}

std::string DomainLister::passwords(const VmUuid& uuid) {
    const std::lock_guard lock(mutex_);
    const auto found = passwords_.find(uuid);
    return found == passwords_.end() ? "" : found->second;
}

std::optional<DomainLister::Traits> DomainLister::traits_of(virDomainPtr domain, const VmUuid& uuid,
                                                            Instant now) {
    {
        const std::lock_guard lock(mutex_);
        const auto found = known_.find(uuid);
        // A hand-over ends at any moment, by a word of the other node.
        if (found != known_.end() && !found->second.handover &&
            now < after(found->second.seen, traits_last))
            return found->second;
    }
    bool has_failed = false;
    const auto element = [&](const char* uri) {
        const std::unique_ptr<char, FreeText> said(virDomainGetMetadata(
            domain, VIR_DOMAIN_METADATA_ELEMENT, uri, VIR_DOMAIN_AFFECT_CURRENT));
        if (!said && virGetLastErrorCode() != VIR_ERR_NO_DOMAIN_METADATA && !is_no_such_domain())
            has_failed = true;
        return said ? std::optional<std::string>(said.get()) : std::nullopt;
    };
    const auto mark = element(mark_uri);
    const auto handover = has_failed ? std::nullopt : element(handover_uri);
    int autostart = 0;
    if (has_failed || (virDomainGetAutostart(domain, &autostart) != 0 && !is_no_such_domain()))
        return std::nullopt;
    const auto defined = definition_of(domain, VIR_DOMAIN_XML_SECURE);
    if (!defined) return std::nullopt;
    const Traits traits{.marked = mark.has_value(),
                        .autostart = autostart != 0,
                        .handover = parse_handover(handover.value_or("")),
                        .defined = *defined,
                        .seen = now};
    const std::lock_guard lock(mutex_);
    known_[uuid] = traits;
    return traits;
}

void DomainLister::look_again_at(const VmUuid& uuid) {
    const std::lock_guard lock(mutex_);
    known_.erase(uuid);
}

}  // namespace inquest::vmguard
