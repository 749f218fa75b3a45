// Health checks against real sockets and programs, and the folder of screenshots.
#include "heartbeat/base/descriptor.hpp"
#include "tests/unit/vmguard/tree.hpp"
#include "tests/unit/vmguard/worlds.hpp"
#include "vmguard/health_probe.hpp"
#include "vmguard/proxmox/agent.hpp"
#include "vmguard/rules/guest_state.hpp"
#include "vmguard/screenshots.hpp"

#include <doctest/doctest.h>

#include <arpa/inet.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <thread>

namespace inquest::vmguard::health_probes_test {
namespace {

using Agent = GuestState::Agent;
using Kind = HealthCheck::Kind;
using Outcome = HealthResult::Outcome;

/// Answers each request on the first connection that sends any.
std::jthread serve(const Descriptor& listener,
                   std::function<std::string(const std::string&)> answer) {
    return std::jthread([&listener, answer = std::move(answer)] {
        for (bool has_answered = false; !has_answered;) {
            const Descriptor client(::accept(listener.get(), nullptr, nullptr));
            if (!client.is_open()) return;
            std::array<char, 4096> request{};
            for (ssize_t bytes = 0;
                 (bytes = ::read(client.get(), request.data(), request.size())) > 0;) {
                const std::string text = answer({request.data(), static_cast<std::size_t>(bytes)});
                ::send(client.get(), text.data(), text.size(), MSG_NOSIGNAL);
                has_answered = true;
            }
        }
    });
}

TEST_CASE("health: TCP and HTTP checks against a real socket") {
    const Descriptor listener(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t length = sizeof address;
    REQUIRE(::bind(listener.get(), reinterpret_cast<sockaddr*>(&address), length) == 0);
    ::getsockname(listener.get(), reinterpret_cast<sockaddr*>(&address), &length);
    const Tasks::HealthProbe tcp{web, "web", {Kind::tcp, "127.0.0.1", ntohs(address.sin_port)}};
    const Tasks::HealthProbe http{
        web, "web", {Kind::http, "http://127.0.0.1:" + std::to_string(tcp.check.port) + "/up"}};
    CHECK(probe_health(tcp, 1min).outcome == Outcome::failed);
    CHECK(probe_health(http, 1min).outcome == Outcome::failed);
    REQUIRE(::listen(listener.get(), 8) == 0);
    CHECK(probe_health(tcp, 1min).outcome == Outcome::passed);
    for (const std::string status : {"200", "503"}) {
        const std::jthread server = serve(listener, [&](const std::string&) {
            return "HTTP/1.1 " + status + " X\r\nContent-Length: 0\r\n\r\n";
        });
        const HealthResult result = probe_health(http, 1min);
        CHECK(result.outcome == (status == "200" ? Outcome::passed : Outcome::failed));
        if (result.outcome == Outcome::unusable) ::shutdown(listener.get(), SHUT_RDWR);
    }
    CHECK(probe_health(http, 500ms).outcome == Outcome::failed);
}

TEST_CASE("health: a program's exit code decides, unless it cannot run") {
    const storage::Tree tree;
    const std::filesystem::path program = tree.root / "check";
    const auto outcome = [&](const std::string& script, Duration timeout = 1min, int mode = 0700) {
        std::ofstream(program) << "#!/bin/sh\n" << script << "\n";
        std::filesystem::permissions(program, static_cast<std::filesystem::perms>(mode));
        return probe_health({web, "a b", {Kind::program, program}}, timeout).outcome;
    };
    CHECK(outcome("test \"$INQUEST_VM $INQUEST_VM_UUID\" = 'a b " + uuid_text(web) + "'") ==
          Outcome::passed);
    CHECK(outcome("exit 1") == Outcome::failed);
    CHECK(outcome("sleep 600", 50ms) == Outcome::failed);
    CHECK(outcome("exit 3") == Outcome::unusable);
    CHECK(outcome("/nonexistent/command") == Outcome::unusable);
    CHECK(outcome("exit 1", 1min, 0600) == Outcome::unusable);
    CHECK(outcome("exit 1", 1min, 0777) == Outcome::unusable);
}

TEST_CASE("health: Proxmox's guest agent is asked past the answers to earlier clients") {
    const storage::Tree tree;
    const std::string path = tree.root / "qga";
    CHECK(proxmox::ask_agent(path, 1min) == Agent::absent);
    const Descriptor listener(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    sockaddr_un address{.sun_family = AF_UNIX};
    path.copy(address.sun_path, sizeof address.sun_path - 1);
    REQUIRE(::bind(listener.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) == 0);
    REQUIRE(::listen(listener.get(), 8) == 0);
    for (const std::string state : {"thawed", "frozen"}) {
        const std::jthread agent = serve(listener, [&](const std::string& request) {
            if (request.find("guest-sync") == request.npos)
                return "{\"return\": \"" + state + "\"}\n";
            const std::string id =
                std::to_string(std::stol(request.substr(request.rfind(':') + 1)));
            return "{\"return\": \"frozen\"}\n\xff[\n{\"return\": " + id + "}\n";
        });
        CHECK(proxmox::ask_agent(path, 1min) ==
              (state == "frozen" ? Agent::frozen : Agent::answers));
    }
    for (const std::string answer : {"", "{\"error\": {\"class\": \"CommandNotFound\"}}\n"}) {
        std::string command;
        std::jthread agent = serve(listener, [&](const std::string& request) {
            command = request;
            if (request.find("guest-sync") == request.npos) return std::string(answer);
            return "{\"return\": " +
                   std::to_string(std::stol(request.substr(request.rfind(':') + 1))) + "}\n";
        });
        CHECK(proxmox::shut_down_by_agent(path, 2s) == answer.empty());
        agent.join();
        CHECK(command == "{\"execute\":\"guest-shutdown\"}\n");
    }
    CHECK(!proxmox::shut_down_by_agent(path, 50ms));
    CHECK(proxmox::ask_agent(path, 50ms) == Agent::silent);
}

TEST_CASE("health: only the newest screenshots are kept") {
    const storage::Tree tree;
    const std::filesystem::path folder = tree.root / "screenshots";
    for (std::time_t second = 0; second < 30; ++second)
        std::ofstream(prepare_screenshot(folder, "../a", second)) << "P6";
    CHECK(std::distance(std::filesystem::directory_iterator(folder), {}) == screenshots_max);
    CHECK(std::filesystem::exists(folder / "19700101T000010Z-___a"));
}

}  // namespace
}  // namespace inquest::vmguard::health_probes_test
