#include "vmguard/rbd_clients.hpp"

#include "heartbeat/base/files/own_file.hpp"
#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "vmguard/ceph/rules/image_faults.hpp"
#include "vmguard/journal_name.hpp"
#include "vmguard/writes/open_disks.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <sstream>
#include <utility>

namespace inquest::vmguard {
namespace {

/// A silent Ceph delays the probe of the next start by this much.
constexpr Duration client_patience = std::chrono::seconds(5);
constexpr Duration learning_pause_max = std::chrono::hours(1);
constexpr Duration silent_ceph_pause_max = std::chrono::minutes(1);

/// Empty if it is unreadable, as after the end of a process.
std::string kernel_text(const std::string& file) {
    std::ostringstream text;
    text << std::ifstream(file).rdbuf();
    return text.str();
}

std::string memory_map_of(int pid) { return kernel_text(fmt::format("/proc/{}/maps", pid)); }

std::string start_of_process(int pid) {
    return ceph::process_start(kernel_text("/proc/sys/kernel/random/boot_id"),
                               kernel_text(fmt::format("/proc/{}/stat", pid)));
}

bool has_process_ended(const ceph::ClientRecord& record) {
    const std::string start = start_of_process(record.pid);
    return start.empty() ? !writes::is_living(record.pid) : start != record.start;
}

using ClientsByLogin = std::map<domain::CephLogin, std::vector<ceph::ImageClient>>;

ClientsByLogin ended_clients(std::vector<ceph::ClientRecord> records,
                             const std::vector<Examined>& vms, const domain::ImageFinder& find) {
    std::erase_if(records, std::not_fn(has_process_ended));
    ClientsByLogin clients;
    if (records.empty()) return clients;
    for (const Examined& vm : vms) {
        for (const domain::RbdImage& image : find(vm.definition)) {
            for (const ceph::ClientRecord& record : records) {
                if (record.image != image.name) continue;
                clients[image.login].push_back({image, {record.address, record.id}});
            }
        }
    }
    return clients;
}

struct Eviction {
    std::vector<std::string> lines;                      ///< for the journal
    std::map<std::string, std::optional<Error>> errors;  ///< by the image's name
    bool is_silent = false;
};

Eviction evict_clients(const ClientsByLogin& all, Duration patience) {
    Eviction result;
    for (const auto& [login, clients] : all) {
        const auto evicted = ceph::evict(clients, login, patience);
        result.is_silent = !evicted && evicted.error().is_silence;
        for (const auto& [image, watch] : clients) {
            result.errors[image.name] =
                evicted ? std::nullopt : std::optional(Error{evicted.error().why});
            if (!evicted)
                result.lines.push_back(fmt::format("image={} watch=unchecked why=\"{}\"",
                                                   image.name, evicted.error().why));
            else if (std::ranges::count(*evicted, watch.address) > 0)
                result.lines.push_back(
                    fmt::format("image={} evicted={}", image.name, watch.address));
        }
        if (result.is_silent) break;
    }
    return result;
}

}  // namespace

std::string image_lane(const VmUuid& uuid) { return "images " + wire::uuid_text(uuid); }

Duration ClientBackoff::after_silence() {
    return std::exchange(silence_, std::min(2 * silence_, silent_ceph_pause_max));
}

Duration ClientBackoff::after_doubt() {
    return std::exchange(doubt_, std::min(2 * doubt_, learning_pause_max));
}

RbdClients::RbdClients(std::filesystem::path file, StorageLanes& lanes, GuestStep& saving,
                       GuestStep& evicting, Log log)
    : file_(std::move(file)),
      lanes_(lanes),
      saving_(saving),
      evicting_(evicting),
      log_(std::move(log)),
      recorded_(ceph::parse_client_records(files::read_private(file_).value_or(""))),
      inherited_(recorded_) {}

RbdClients::Found RbdClients::clients_of(const ListedVm& vm, const domain::ImageFinder& find) {
    Found found;
    found.start = start_of_process(vm.pid);
    for (const domain::RbdImage& image : find(vm.live)) {
        if (image.is_mapped || image.is_shareable) continue;
        const auto watches = ceph::ask_watches(image, client_patience);
        found.is_silent = !watches && watches.error().is_silence;
        if (const auto own =
                watches ? ceph::own_watch(*watches, memory_map_of(vm.pid)) : std::nullopt)
            found.clients[image.name] = {image, *own};
        else
            found.is_complete = false;
        if (found.is_silent) break;
    }
    return found;
}

/// All VMs share one lane, so a new guard on a full host runs one child at a time.
void RbdClients::learn(const ListedVm& vm, const Hypervisor& hypervisor, Instant now) {
    if (vm.run_state != ListedVm::RunState::running || vm.is_halted || vm.pid == 0) return;
    Process& process = processes_.try_emplace(vm.uuid, Process{.pid = vm.pid}).first->second;
    if (process.is_asking || (now < process.due && process.definition == vm.live)) return;
    process.definition = vm.live;
    process.is_asking = true;
    lanes_.take("rbd clients", [this, vm, find = hypervisor.image_finder()] {
        const Found found = service::without_shortage([&] { return clients_of(vm, find); });
        return [this, vm, found] { take(vm, found); };
    });
}

void RbdClients::take(const ListedVm& vm, const Found& found) {
    const auto known = processes_.find(vm.uuid);
    if (known == processes_.end() || known->second.pid != vm.pid) return;
    Process& process = known->second;
    process.is_asking = false;
    process.start = found.start;
    if (found.is_complete)
        process.due = never;
    else
        process.due = after(read_clocks().now, found.is_silent ? process.backoff.after_silence()
                                                               : process.backoff.after_doubt());
    for (const auto& [name, client] : found.clients) {
        if (std::exchange(process.clients[name], client).watch.id != client.watch.id)
            log_(fmt::format("vm={} image={} client={}", journal_name(vm.uuid), name,
                             client.watch.address));
    }
    record();
}

void RbdClients::evict_ended(const Listing& listing) {
    if (listing.error) return;
    const std::size_t ended = std::erase_if(processes_, [&](const auto& known) {
        const auto vm = std::ranges::find(listing.vms, known.first, &ListedVm::uuid);
        const bool runs = vm != listing.vms.end() && is_active(vm->run_state) &&
                          (vm->pid == 0 || vm->pid == known.second.pid);
        if (!runs && !known.second.clients.empty()) evict(known.first, known.second);
        return !runs;
    });
    if (ended > 0) record();
}

/// The guard tries once. After a failure the watches expire by themselves.
void RbdClients::evict(const VmUuid& uuid, const Process& process) {
    ClientsByLogin clients;
    for (const auto& [name, client] : process.clients)
        clients[client.image.login].push_back(client);
    lanes_.take(image_lane(uuid), [this, uuid, clients, pid = process.pid] {
        const Eviction eviction =
            writes::is_living(pid) ? Eviction{} : evict_clients(clients, client_patience);
        return [this, uuid, eviction] {
            for (const auto& [image, error] : eviction.errors) evicting_.record(image, error);
            for (const std::string& line : eviction.lines)
                log_(fmt::format("vm={} {}", journal_name(uuid), line));
        };
    });
}

/// After a power cut of all nodes a watch's 30 s begin when Ceph is back, so this waits for Ceph.
void RbdClients::evict_inherited(const std::vector<Examined>& vms, const Hypervisor& hypervisor) {
    if (vms.empty()) return;
    is_evicting_inherited_ = true;
    lanes_.take(
        "inherited clients", [this, vms, records = inherited_, find = hypervisor.image_finder()] {
            const Eviction eviction = service::without_shortage([&] {
                return evict_clients(ended_clients(records, vms, find), ceph::answer_timeout);
            });
            return [this, eviction] {
                is_evicting_inherited_ = false;
                for (const auto& [image, error] : eviction.errors) evicting_.record(image, error);
                if (eviction.is_silent) return;
                for (const std::string& line : eviction.lines) log_(line);
                inherited_.clear();
                record();
            };
        });
}

void RbdClients::record() {
    std::vector<ceph::ClientRecord> records = inherited_;
    for (const auto& [uuid, process] : processes_) {
        for (const auto& [name, client] : process.clients) {
            const ceph::ClientRecord one{process.pid, process.start, client.watch.address,
                                         client.watch.id, name};
            if (!one.start.empty() && std::ranges::count(inherited_, one) == 0)
                records.push_back(one);
        }
    }
    if (std::exchange(recorded_, records) == records) return;
    lanes_.take("client records", [this, file = file_, text = ceph::records_text(records)] {
        return [this, error = files::write_private(file, text)] {
            saving_.record("the Ceph clients", error);
            if (error) log_(fmt::format("clients=unwritten why=\"{}\"", error->message));
        };
    });
}

}  // namespace inquest::vmguard
