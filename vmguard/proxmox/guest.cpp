#include "vmguard/proxmox/guest.hpp"

#include "vmguard/proxmox/runtime.hpp"
#include "vmguard/proxmox/user_tasks.hpp"

#include <filesystem>
#include <fstream>

namespace inquest::proxmox {

std::uint64_t sent_packets(const std::string& stem) {
    std::uint64_t sum = 0;
    std::error_code error;
    for (std::filesystem::directory_iterator card("/sys/class/net", error), end;
         !error && card != end; card.increment(error)) {
        if (!card->path().filename().string().starts_with(stem + "i")) continue;
        std::uint64_t packets = 0;
        std::ifstream(card->path() / "statistics/rx_packets") >> packets;
        sum += packets;
    }
    return sum;
}

/// Proxmox VE locks a VM for a backup, a snapshot, a clone and a migration.
vmguard::GuestState guest_state(const Context& context, const std::string& id) {
    const Surveyed cluster = context.fresh();
    if (!cluster) return {.error = Error{cluster.error()}};
    if (cluster->guest(id).settings.contains("lock") || announced_stops.has(id))
        return {.is_busy = true};
    return runtime_of(id).inspect(id);
}

}  // namespace inquest::proxmox
