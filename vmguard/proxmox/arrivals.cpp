#include "vmguard/proxmox/arrivals.hpp"

#include "vmguard/proxmox/config/assessment.hpp"
#include "vmguard/proxmox/qemu.hpp"

#include <algorithm>
#include <map>
#include <thread>

namespace inquest::proxmox {
namespace {

/// qm needs about a second to load.
constexpr auto arrival_poll = std::chrono::milliseconds(50);

std::map<std::string, std::uint64_t> awaited_without_hook(const Context& context) {
    std::map<std::string, std::uint64_t> epochs;
    const auto duty = context.duty();
    std::optional<Survey> cluster;
    for (const wire::VmDuty& vm : duty->vms) {
        const std::string id = vm.part == wire::VmPart::arrive ? id_of(vm.uuid) : "";
        if (id.empty()) continue;
        if (!cluster) cluster = context.view({}, {}).cluster;
        if (value_of(cluster->guest(id).settings, "hookscript") != our_hook_script)
            epochs[id] = vm.epoch;
    }
    return epochs;
}

bool is_start(const std::vector<std::string>& words, const std::string& id) {
    for (std::size_t i = 0; i + 2 < words.size(); ++i) {
        const std::string program = "/" + words[i];
        if (program.ends_with("/qm") && words[i + 1] == "start" && words[i + 2] == id) return true;
        if (program.ends_with("/pvesh") && words[i + 2].ends_with("/" + id + "/status/start"))
            return true;
    }
    return false;
}

void revoke_arrival(const std::string& id) {
    if (permits.text(id) == incoming_start) permits.clear(id);
}

}  // namespace

bool permit_arrival(const std::string& id, std::uint64_t epoch) {
    // A copy that is here already keeps the epoch under which it came.
    return !Qemu::of(id) && arrivals.set(id, std::to_string(epoch)) &&
           permits.set(id, incoming_start);
}

bool is_arriving_alone(const CommandLines& processes, const std::string& id) {
    bool is_arriving = false;
    for (const auto& [pid, words] : processes) {
        if (!is_start(words, id)) continue;
        if (std::count(words.begin(), words.end(), "--stateuri") == 0) return false;
        is_arriving = true;
    }
    return is_arriving;
}

void watch_arrivals(const Context& context) {
    std::map<std::string, std::uint64_t> awaited;
    for (;; std::this_thread::sleep_for(arrival_poll)) {
        const auto before = std::exchange(awaited, awaited_without_hook(context));
        for (const auto& [id, epoch] : before) {
            if (!awaited.contains(id)) revoke_arrival(id);
        }
        if (awaited.empty()) return;
        const auto processes = all_command_lines();
        for (const auto& [id, epoch] : awaited) {
            if (!is_arriving_alone(processes, id) || !permit_arrival(id, epoch)) revoke_arrival(id);
        }
    }
}

}  // namespace inquest::proxmox
