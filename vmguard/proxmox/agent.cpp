#include "vmguard/proxmox/agent.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/local_socket.hpp"
#include "vmguard/proxmox/qemu.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <cerrno>
#include <optional>
#include <sys/socket.h>

namespace inquest::proxmox {
namespace {

struct AgentReply {
    vmguard::GuestState::Agent agent = vmguard::GuestState::Agent::silent;
    std::optional<nlohmann::json> message{};
};

bool has_returned(const nlohmann::json& message, const nlohmann::json& value) {
    return message.contains("return") && message.at("return") == value;
}

/// The channel may still hold answers to earlier clients, so guest-sync comes first.
AgentReply call_agent(const std::string& socket, const char* command, Duration patience) {
    using Agent = vmguard::GuestState::Agent;
    constexpr std::size_t line_bytes_max = 8192;
    const Descriptor line = service::connected_socket(socket, {.type = SOCK_STREAM});
    if (!line.is_open()) return {errno == EAGAIN ? Agent::silent : Agent::absent};
    const Instant end = boot_now() + patience;
    const auto token = (end - Instant()) / std::chrono::microseconds(1) % 1'000'000'000;
    service::send(line.get(), fmt::format(R"({{"execute":"guest-sync","arguments":{{"id":{}}}}})"
                                          "\n",
                                          token));
    bool is_synced = false;
    std::string heard;
    while (boot_now() < end && read_within(line, end - boot_now(), heard)) {
        for (auto stop = heard.find('\n'); stop != heard.npos; stop = heard.find('\n')) {
            auto message = nlohmann::json::parse(heard.substr(0, stop), nullptr, false);
            heard.erase(0, stop + 1);
            if (is_synced) return {Agent::answers, std::make_optional(std::move(message))};
            is_synced = has_returned(message, token);
            if (is_synced)
                service::send(line.get(), fmt::format("{{\"execute\":\"{}\"}}\n", command));
        }
        if (heard.size() > line_bytes_max) heard.clear();
    }
    return {is_synced ? Agent::answers : Agent::silent};
}

}  // namespace

vmguard::GuestState::Agent ask_agent(const std::string& socket, Duration patience) {
    const AgentReply reply = call_agent(socket, "guest-fsfreeze-status", patience);
    const bool is_frozen = reply.message && has_returned(*reply.message, "frozen");
    return is_frozen ? vmguard::GuestState::Agent::frozen : reply.agent;
}

/// The agent answers this command only if it fails.
bool shut_down_by_agent(const std::string& socket, Duration patience) {
    const AgentReply reply = call_agent(socket, "guest-shutdown", patience);
    return reply.agent == vmguard::GuestState::Agent::answers && !reply.message;
}

}  // namespace inquest::proxmox
