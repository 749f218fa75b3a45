#include "vmguard/proxmox/container.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/numbers.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "heartbeat/base/shortage.hpp"
#include "vmguard/domain/summary.hpp"
#include "vmguard/proxmox/config/container_group.hpp"
#include "vmguard/proxmox/refusals.hpp"

#include <cerrno>
#include <csignal>
#include <cstddef>
#include <fcntl.h>
#include <fstream>
#include <mutex>
#include <sstream>
#include <sys/socket.h>
#include <sys/un.h>
#include <thread>
#include <unistd.h>
#include <vector>

namespace inquest::proxmox {
namespace {

/// A monitor closes its socket before it unmounts, so the guard remembers it as `PID START-TIME`.
constexpr Flags known_monitors("/run/inquest/proxmox/monitors/");

/// Empty: the process has ended.
std::string pid_and_start_time(int pid) {
    const std::string stat = service::without_shortage(
        [&] { return files::read_start("/proc/" + std::to_string(pid) + "/stat").value_or(""); });
    const std::string start_time = start_time_in(stat);
    return start_time.empty() ? "" : std::to_string(pid) + " " + start_time;
}

void kill_tree(int pid) {
    const std::string name = std::to_string(pid);
    std::ifstream list("/proc/" + name + "/task/" + name + "/children");
    std::vector<int> children;
    for (int child = 0; list >> child;) children.push_back(child);
    ::kill(pid, SIGKILL);
    for (const int child : children) kill_tree(child);
}

}  // namespace

LxcConnection connect_to_lxc(const std::string& name) {
    Descriptor line(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (!line.is_open()) note_shortage(errno);
    sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
    const std::size_t bytes = offsetof(sockaddr_un, sun_path) + 1 +
                              name.copy(&address.sun_path[1], sizeof address.sun_path - 1);
    ucred peer{};
    socklen_t length = sizeof peer;
    const bool is_connected =
        ::connect(line.get(), reinterpret_cast<const sockaddr*>(&address),
                  static_cast<socklen_t>(bytes)) == 0 &&
        ::getsockopt(line.get(), SOL_SOCKET, SO_PEERCRED, &peer, &length) == 0;
    // Any user can take an abstract name.
    if (!is_connected || peer.uid != 0) return {};
    return {std::move(line), peer.pid};
}

tl::expected<std::set<std::string>, std::string> Container::ids() {
    std::set<std::string> all;
    for (const std::string& id : known_monitors.ids()) all.insert(id);
    const std::filesystem::path groups = container_groups();
    std::error_code error;
    for (std::filesystem::directory_iterator group(groups, error), end; !error && group != end;
         group.increment(error)) {
        if (const std::string id = group->path().filename(); domain::is_vm_id(id)) all.insert(id);
    }
    if (!error || error == std::errc::no_such_file_or_directory) return all;
    return tl::unexpected(groups.string() + " cannot be read: " + error.message());
}

int Container::monitor() const {
    static std::mutex recording;
    const std::lock_guard lock(recording);
    if (const std::string known = known_monitors.text(id_); !known.empty()) {
        const int pid = leading_number<int>(known).value_or(0);
        if (pid_and_start_time(pid) == known) return pid;
        known_monitors.clear(id_);
    }
    const int pid = listening_monitor();
    const std::string found = pid > 1 ? pid_and_start_time(pid) : "";
    if (found.empty()) return 0;
    known_monitors.set(id_, found);
    return pid;
}

int Container::listening_monitor() const {
    return service::without_shortage(
        [&] { return connect_to_lxc("/var/lib/lxc/" + id_ + "/command").server; });
}

bool Container::runs() const { return monitor() != 0 || has_container_processes(id_); }

std::optional<Error> Container::kill_processes() const {
    const std::optional<Error> error = write("cgroup.kill", "1");
    return has_container_processes(id_) ? error : std::nullopt;
}

void Container::kill_monitor() const {
    if (const int pid = monitor()) kill_tree(pid);
}

std::uint64_t Container::used_memory_mib() const { return used_mib_in(read("memory.stat")); }

std::uint64_t Container::disk_requests() const { return disk_requests_in(read("io.stat")); }

bool Container::awaits_disk(Duration time) const {
    const std::uint64_t requests = disk_requests();
    const std::uint64_t before = stalled_microseconds_in(read("io.pressure"));
    if (before == 0) return false;
    std::this_thread::sleep_for(time);
    // The kernel averages over the busy processors, so a waiting task may show as a small share.
    return stalled_microseconds_in(read("io.pressure")) > before && disk_requests() == requests;
}

std::string Container::read(const char* file) const {
    return files::read_start(container_groups() / id_ / file).value_or("");
}

std::optional<Error> Container::write(const char* file, const std::string& text) const {
    const std::string path = container_groups() / id_ / file;
    const Descriptor control(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
    if (control.is_open() && ::write(control.get(), text.data(), text.size()) > 0)
        return std::nullopt;
    const int error = errno;
    return Error{path + " cannot be written: " + std::generic_category().message(error)};
}

std::uint64_t stalled_microseconds_in(const std::string& io_pressure) {
    const std::string key = "total=";
    std::uint64_t total = 0;
    if (const std::size_t place = io_pressure.find(key); place != std::string::npos)
        std::istringstream(io_pressure.substr(place + key.size())) >> total;
    return total;
}

std::string start_time_in(const std::string& stat) {
    constexpr int fields_to_start_time = 19;
    std::istringstream fields(stat.substr(stat.rfind(')') + 1));
    std::string state, field;
    fields >> state;
    for (int count = 0; count < fields_to_start_time; ++count) fields >> field;
    return fields && state != "Z" ? field : "";
}

std::uint64_t used_mib_in(const std::string& memory_stat) {
    constexpr std::uint64_t mib = 1024 * 1024;
    std::uint64_t sum = 0, bytes = 0;
    std::istringstream lines(memory_stat);
    for (std::string key; lines >> key >> bytes;) {
        if (key == "anon" || key == "shmem") sum += bytes;
    }
    return sum / mib;
}

std::uint64_t disk_requests_in(const std::string& io_stat) {
    std::uint64_t sum = 0;
    std::istringstream counters(io_stat);
    for (std::string counter; counters >> counter;) {
        if (counter.starts_with("rios=") || counter.starts_with("wios="))
            sum += leading_number<std::uint64_t>(counter.substr(counter.find('=') + 1)).value_or(0);
    }
    return sum;
}

}  // namespace inquest::proxmox
