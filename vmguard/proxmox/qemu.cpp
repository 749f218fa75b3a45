#include "vmguard/proxmox/qemu.hpp"

#include "heartbeat/service/clocks.hpp"
#include "heartbeat/service/local_socket.hpp"
#include "vmguard/domain/summary.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <poll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace inquest::proxmox {
namespace {

constexpr const char* qemu_folder = "/run/qemu-server/";

bool is_readable(const Descriptor& one, Duration time) {
    pollfd ready{one.get(), POLLIN, 0};
    const auto ms = std::chrono::ceil<std::chrono::milliseconds>(std::max(time, Duration::zero()));
    return ::poll(&ready, 1, static_cast<int>(ms.count())) > 0;
}

}  // namespace

bool read_within(const Descriptor& from, Duration time, std::string& text) {
    if (!is_readable(from, time)) return true;
    std::array<char, 4096> part{};
    const ssize_t length = ::read(from.get(), part.data(), part.size());
    if (length > 0) text.append(part.data(), static_cast<std::size_t>(length));
    return length > 0;
}

std::vector<std::string> command_line_of(const std::string& pid) {
    std::vector<std::string> words;
    std::ifstream line("/proc/" + pid + "/cmdline");
    for (std::string one; std::getline(line, one, '\0');) words.push_back(one);
    return words;
}

std::optional<Qemu> Qemu::of(const std::string& id) {
    const std::string file = qemu_folder + id + ".pid";
    pid_t pid = 0;
    if (!(std::ifstream(file) >> pid) || pid <= 1) return std::nullopt;
    Descriptor process(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)));
    Qemu qemu(id, std::move(process), command_line_of(std::to_string(pid)));
    if (qemu.has_option("/var" + file) || qemu.has_option(file)) return qemu;
    return std::nullopt;
}

std::vector<std::string> Qemu::ids() {
    std::vector<std::string> all;
    std::error_code ignored;
    for (const auto& file : std::filesystem::directory_iterator(qemu_folder, ignored)) {
        if (file.path().extension() == ".pid" && domain::is_vm_id(file.path().stem().string()))
            all.push_back(file.path().stem());
    }
    return all;
}

bool Qemu::has_option(const std::string& option) const {
    return std::count(words_.begin(), words_.end(), option) > 0;
}

bool Qemu::ends_within(Duration time) const {
    return process_.is_open() ? is_readable(process_, time) : !of(id_);
}

bool Qemu::end() const {
    using namespace std::chrono_literals;
    if (qmp(id_, "quit", 300ms) && ends_within(1s)) return true;
    ::syscall(SYS_pidfd_send_signal, process_.get(), SIGKILL, nullptr, 0);
    return ends_within(30s);
}

tl::expected<std::string, std::string> qmp(const std::string& id, const std::string& command,
                                           Duration patience) {
    using nlohmann::json;
    const Instant end = boot_now() + patience;
    const Descriptor line =
        service::connected_socket(qemu_folder + id + ".qmp", {.type = SOCK_STREAM});
    std::string heard;
    // The command follows the greeting: one that waits in the backlog would run at any later time.
    while (line.is_open() && boot_now() < end && read_within(line, end - boot_now(), heard)) {
        for (auto stop = heard.find('\n'); stop != std::string::npos; stop = heard.find('\n')) {
            const json message = json::parse(heard.substr(0, stop), nullptr, false);
            heard.erase(0, stop + 1);
            if (message.contains("QMP"))
                service::send(line.get(),
                              R"({"execute":"qmp_capabilities"}{"id":"inquest","execute":")" +
                                  command + "\"}");
            if (!message.contains("id") || message["id"] != "inquest") continue;
            if (message.contains("error"))
                return tl::unexpected(message["error"].value("desc", "QEMU refuses"));
            const json status = message.value("/return/status"_json_pointer, json());
            return status.is_string() ? status.get<std::string>() : "";
        }
    }
    return tl::unexpected("QEMU does not answer to " + command);
}

}  // namespace inquest::proxmox
