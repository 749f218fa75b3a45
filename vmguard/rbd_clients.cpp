#include "vmguard/rbd_clients.hpp"

#include "heartbeat/service/clocks.hpp"
#include "heartbeat/service/shortage_watch.hpp"
#include "vmguard/ceph/asking.hpp"
#include "vmguard/journal_name.hpp"
#include "vmguard/writes/open_disks.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <sstream>
#include <vector>

namespace inquest::vmguard {
namespace {

/// A silent Ceph delays the probe of the next start by this much.
constexpr Duration client_patience = std::chrono::seconds(5);
constexpr Duration learning_pause_max = std::chrono::hours(1);

/// Empty once the process has ended.
std::string memory_map_of(int pid) {
    std::ostringstream text;
    text << std::ifstream(fmt::format("/proc/{}/maps", pid)).rdbuf();
    return text.str();
}

}  // namespace

std::string image_lane(const VmUuid& uuid) { return "images " + wire::uuid_text(uuid); }

RbdClients::Found RbdClients::clients_of(const ListedVm& vm, const domain::ImageFinder& find) {
    Found found;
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
    process.due = found.is_complete ? never : after(read_clocks().now, process.pause);
    if (!found.is_complete && !found.is_silent)
        process.pause = std::min(2 * process.pause, learning_pause_max);
    for (const auto& [name, client] : found.clients) {
        if (std::exchange(process.clients[name], client).watch.id != client.watch.id)
            log_(fmt::format("vm={} image={} client={}", journal_name(vm.uuid), name,
                             client.watch.address));
    }
}

void RbdClients::evict_ended(const Listing& listing) {
    if (listing.error) return;
    std::erase_if(processes_, [&](const auto& known) {
        const auto vm = std::ranges::find(listing.vms, known.first, &ListedVm::uuid);
        const bool runs = vm != listing.vms.end() && is_active(vm->run_state) &&
                          (vm->pid == 0 || vm->pid == known.second.pid);
        if (!runs && !known.second.clients.empty()) evict(known.first, known.second);
        return !runs;
    });
}

/// The guard tries once. After a failure the watches expire by themselves.
void RbdClients::evict(const VmUuid& uuid, const Process& process) {
    lanes_.take(image_lane(uuid), [this, uuid, process] {
        std::vector<std::string> lines;
        for (const auto& [name, client] : process.clients) {
            if (writes::is_living(process.pid)) break;
            const auto was_left = ceph::evict(client.image, client.watch, client_patience);
            if (!was_left) {
                lines.push_back(
                    fmt::format("image={} watch=unchecked why=\"{}\"", name, was_left.error().why));
                if (was_left.error().is_silence) break;
            } else if (*was_left) {
                lines.push_back(fmt::format("image={} evicted={}", name, client.watch.address));
            }
        }
        return [this, uuid, lines] {
            for (const std::string& line : lines)
                log_(fmt::format("vm={} {}", journal_name(uuid), line));
        };
    });
}

}  // namespace inquest::vmguard
