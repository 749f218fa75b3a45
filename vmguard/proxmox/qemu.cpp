#include "vmguard/proxmox/qemu.hpp"

#include "heartbeat/base/numbers.hpp"
#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/local_socket.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "heartbeat/base/shortage.hpp"
#include "vmguard/domain/summary.hpp"
#include "vmguard/proxmox/qmp_message.hpp"
#include "vmguard/qemu/disk_queues.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <poll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <thread>
#include <unistd.h>

namespace inquest::proxmox {
namespace {

using nlohmann::json;

bool is_readable(const Descriptor& one, Duration time) {
    pollfd ready{one.get(), POLLIN, 0};
    const auto ms = std::chrono::ceil<std::chrono::milliseconds>(std::max(time, Duration::zero()));
    return paced(::poll(&ready, 1, static_cast<int>(ms.count()))) > 0;
}

std::vector<std::string> command_line_of(int pid) {
    std::vector<std::string> words;
    std::ifstream line("/proc/" + std::to_string(pid) + "/cmdline");
    if (!line.is_open()) note_shortage(errno);
    for (std::string one; std::getline(line, one, '\0');) words.push_back(one);
    if (line.bad()) note_shortage(errno);
    return words;
}

bool names_pid_file(const std::vector<std::string>& words, const std::string& file) {
    const auto is_it = [&](const std::string& option, const std::string& value) {
        return option.ends_with("-pidfile") && (value == file || value == "/var" + file);
    };
    return std::adjacent_find(words.begin(), words.end(), is_it) != words.end();
}

}  // namespace

bool read_within(const Descriptor& from, Duration time, std::string& text) {
    if (!is_readable(from, time)) return true;
    std::array<char, 4096> part{};
    const ssize_t length = ::read(from.get(), part.data(), part.size());
    if (length > 0) text.append(part.data(), static_cast<std::size_t>(length));
    return length > 0;
}

std::map<int, std::vector<std::string>> all_command_lines() {
    return service::without_shortage([] {
        std::map<int, std::vector<std::string>> all;
        std::error_code error;
        for (std::filesystem::directory_iterator entry("/proc", error), end; !error && entry != end;
             entry.increment(error)) {
            const int pid = leading_number<int>(entry->path().filename().native()).value_or(0);
            if (pid > 1) all[pid] = command_line_of(pid);
        }
        note_shortage(error.value());
        return all;
    });
}

Qemu::Qemu(std::string id, int pid)
    : id_(std::move(id)), pid_(pid), process_(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0))) {
    if (!process_.is_open()) note_shortage(errno);
    words_ = command_line_of(pid);
}

std::optional<Qemu> Qemu::of(const std::string& id) {
    // Only an absence is doubtful in a shortage. A destroy must not wait for spare descriptors.
    if (auto qemu = find(id); qemu && qemu->process_.is_open()) return qemu;
    return service::without_shortage([&] { return find(id); });
}

std::optional<Qemu> Qemu::find(const std::string& id) {
    const std::string file = qemu_folder + id + ".pid";
    pid_t pid = 0;
    if (!(std::ifstream(file) >> pid) || pid <= 1) {
        if (::access(file.c_str(), F_OK) != 0 && errno == ENOENT) return std::nullopt;
        // A damaged pid file does not mean that no QEMU runs.
        for (const auto& [other, words] : all_command_lines()) {
            if (names_pid_file(words, file)) pid = other;
        }
        if (pid <= 1) return std::nullopt;
    }
    Qemu qemu(id, pid);
    if (names_pid_file(qemu.words_, file)) return qemu;
    return std::nullopt;
}

tl::expected<std::vector<std::string>, std::string> Qemu::ids() {
    std::vector<std::string> all;
    std::error_code error;
    for (const auto& file : std::filesystem::directory_iterator(qemu_folder, error)) {
        if (file.path().extension() == ".pid" && domain::is_vm_id(file.path().stem().string()))
            all.push_back(file.path().stem());
    }
    if (!error || error == std::errc::no_such_file_or_directory) return all;
    return tl::unexpected(std::string(qemu_folder) + " cannot be read: " + error.message());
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

namespace {

tl::expected<QmpMessage, std::string> execute(const std::string& id, const std::string& command,
                                              Duration patience,
                                              const json& arguments = json::object()) {
    const Instant end = boot_now() + patience;
    const Descriptor line =
        service::connected_socket(qemu_folder + id + ".qmp", {.type = SOCK_STREAM});
    // QEMU sends a late answer to its next client, who may have given another command.
    const std::string command_id = fmt::format("{}-{}", qmp_id, command);
    std::string heard;
    // The command follows the greeting: one that waits in the backlog would run at any later time.
    while (line.is_open() && boot_now() < end && read_within(line, end - boot_now(), heard)) {
        for (auto stop = heard.find('\n'); stop != std::string::npos; stop = heard.find('\n')) {
            QmpMessage message = parse_qmp(heard.substr(0, stop), command_id);
            heard.erase(0, stop + 1);
            if (message.kind == QmpMessage::Kind::error) return tl::unexpected(message.error);
            if (message.kind == QmpMessage::Kind::result) return message;
            if (message.kind == QmpMessage::Kind::greeting)
                service::send(line.get(),
                              fmt::format(R"({{"execute":"qmp_capabilities"}})"
                                          R"({{"id":"{}","execute":"{}","arguments":{}}})",
                                          command_id, command, arguments.dump()));
        }
    }
    return tl::unexpected("QEMU does not answer to " + command);
}

qemu::Monitor monitor_of(const std::string& id) {
    return [id](const std::string& command, const std::string& arguments) {
        const auto reply = execute(id, command, std::chrono::seconds(3), json::parse(arguments));
        return reply ? reply->line : "";
    };
}

}  // namespace

tl::expected<std::string, std::string> qmp(const std::string& id, const std::string& command,
                                           Duration patience) {
    return execute(id, command, patience).map([](const QmpMessage& answer) {
        return answer.status;
    });
}

std::optional<Migration> migration_of(const std::string& id, Duration patience) {
    const auto answer = execute(id, "query-migrate", patience);
    if (!answer) return std::nullopt;
    const std::string& status = answer->status;
    const bool has_ended = status.empty() || status == "none" || status == "completed" ||
                           status == "failed" || status == "cancelled";
    return Migration{!has_ended, answer->progress};
}

vmguard::DiskErrors disk_errors(const std::string& id, Duration patience) {
    const auto disks = execute(id, "query-block", patience);
    if (!disks || disks->disk_errors.names.empty()) return {vmguard::unnamed_disk};
    return disks->disk_errors;
}

std::optional<std::uint64_t> disk_requests(const std::string& id) {
    const auto disks = execute(id, "query-blockstats", std::chrono::seconds(3));
    if (!disks) return std::nullopt;
    return disks->disk_requests;
}

domain::WriteCounts write_counts(const std::string& id) {
    auto counts = execute(id, "query-blockstats", std::chrono::seconds(1))
                      .value_or(QmpMessage())
                      .write_counts;
    // Firmware, and a CD on an emulated controller, say nothing about the guest's disks or queues.
    std::erase_if(counts, [](const auto& drive) {
        const std::string& name = drive.first;
        if (name.starts_with("ide") || name.starts_with("sata")) return drive.second.writes == 0;
        return !name.starts_with("scsi") && !name.starts_with("virtio");
    });
    return counts;
}

domain::BusyQueues busy_queues(const std::string& id) { return qemu::busy_queues(monitor_of(id)); }

bool awaits_disk(const std::string& id) {
    return qemu::awaits_disk(monitor_of(id),
                             [] { std::this_thread::sleep_for(vmguard::disk_wait_min); });
}

bool hides_requests(const std::string& id) { return qemu::hides_requests(monitor_of(id)); }

bool drain_qemu(const std::string& id) { return qemu::drain_disks(monitor_of(id)); }

vmguard::Screenshot screendump(const std::string& id, const std::string& stem) {
    const std::string path = stem + ".ppm";
    const auto done = execute(id, "screendump", std::chrono::seconds(3), {{"filename", path}});
    if (done) return path;
    if (done.error().find("no console") != std::string::npos) return "";
    return tl::unexpected(done.error());
}

std::vector<std::string> qm_arguments(const std::vector<std::string>& words) {
    const auto program = std::ranges::find_if(
        words, [](const std::string& word) { return ("/" + word).ends_with("/qm"); });
    return {program == words.end() ? program : program + 1, words.end()};
}

}  // namespace inquest::proxmox
