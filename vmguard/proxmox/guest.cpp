#include "vmguard/proxmox/guest.hpp"

#include "heartbeat/service/clocks.hpp"
#include "heartbeat/service/local_socket.hpp"
#include "vmguard/proxmox/qemu.hpp"
#include "vmguard/proxmox/runtime.hpp"
#include "vmguard/proxmox/user_tasks.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <sys/socket.h>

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

/// The channel may still hold answers to earlier clients, so guest-sync comes first. The guest
/// writes what is read here, and is not trusted.
vmguard::GuestState::Agent ask_agent(const std::string& socket, Duration patience) {
    using Agent = vmguard::GuestState::Agent;
    constexpr std::size_t line_bytes_max = 8192;
    const Descriptor line = service::connected_socket(socket, {.type = SOCK_STREAM});
    if (!line.is_open()) return errno == EAGAIN ? Agent::silent : Agent::absent;
    const Instant end = boot_now() + patience;
    const auto token = (end - Instant()) / std::chrono::microseconds(1) % 1'000'000'000;
    service::send(line.get(), fmt::format(R"({{"execute":"guest-sync","arguments":{{"id":{}}}}})"
                                          "\n",
                                          token));
    bool is_synced = false;
    std::string heard;
    while (boot_now() < end && read_within(line, end - boot_now(), heard)) {
        for (auto stop = heard.find('\n'); stop != heard.npos; stop = heard.find('\n')) {
            const auto message = nlohmann::json::parse(heard.substr(0, stop), nullptr, false);
            heard.erase(0, stop + 1);
            const auto answer = message.find("return");
            const bool has_answer = answer != message.end();
            if (is_synced)
                return has_answer && *answer == "frozen" ? Agent::frozen : Agent::answers;
            is_synced = has_answer && *answer == token;
            if (is_synced) service::send(line.get(), "{\"execute\":\"guest-fsfreeze-status\"}\n");
        }
        if (heard.size() > line_bytes_max) heard.clear();
    }
    return is_synced ? Agent::answers : Agent::silent;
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
