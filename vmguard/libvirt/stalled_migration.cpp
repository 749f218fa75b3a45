#include "vmguard/libvirt/stalled_migration.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/files/other_process.hpp"
#include "vmguard/qemu/migration_stream.hpp"

#include <boost/asio/ip/tcp.hpp>

#include <chrono>
#include <condition_variable>
#include <filesystem>
#include <fstream>
#include <linux/sockios.h>
#include <mutex>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <set>
#include <stop_token>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <system_error>

namespace inquest::vmguard {
namespace {

constexpr std::chrono::seconds stall_check_interval{1};

/// The targets of their links in /proc, such as "socket:[4711]".
using SocketNames = std::set<std::string>;

/// 0: neither the monolithic daemon runs, nor the modular one.
int libvirtd_pid() {
    for (const std::string daemon : {"libvirtd", "virtqemud"}) {
        int pid = 0;
        std::ifstream("/run/" + daemon + ".pid") >> pid;
        std::string name;
        std::ifstream("/proc/" + std::to_string(pid) + "/comm") >> name;
        if (name == daemon) return pid;
    }
    return 0;
}

bool awaits_overdue_ack(const Descriptor& socket, const std::string& target) {
    boost::system::error_code error;
    const auto address = boost::asio::ip::make_address(target, error);
    boost::asio::ip::tcp::endpoint peer;
    auto peer_size = static_cast<socklen_t>(peer.capacity());
    tcp_info info{};
    socklen_t info_size = sizeof info;
    int queued_bytes = 0;
    return !error && ::getsockopt(socket.get(), IPPROTO_TCP, TCP_INFO, &info, &info_size) == 0 &&
           ::getpeername(socket.get(), peer.data(), &peer_size) == 0 && peer.address() == address &&
           ::ioctl(socket.get(), SIOCOUTQ, &queued_bytes) == 0 && queued_bytes > 0 &&
           std::chrono::milliseconds(info.tcpi_last_ack_recv) >= qemu::stream_stall_time;
}

/// A connection that was idle looks overdue for one round trip, so it has to be one of the
/// `suspects` of the last check too. Returns those of this check.
SocketNames shut_down_stalled_connections(const std::string& target, const SocketNames& suspects,
                                          Migrations& migrations) {
    const int pid = libvirtd_pid();
    SocketNames overdue;
    std::error_code error;
    for (std::filesystem::directory_iterator link("/proc/" + std::to_string(pid) + "/fd", error);
         !error && link != std::filesystem::directory_iterator(); link.increment(error)) {
        std::error_code closed;
        const std::string name = std::filesystem::read_symlink(*link, closed);
        // Closing the copy of a file would flush it, and its storage may hang.
        if (!name.starts_with("socket:")) continue;
        const Descriptor socket = files::copy_descriptor(pid, std::stoi(link->path().filename()));
        if (!awaits_overdue_ack(socket, target)) continue;
        overdue.insert(name);
        if (!suspects.contains(name)) continue;
        migrations.note_stall();
        qemu::shut_down_stream(socket);
    }
    return overdue;
}

/// Reads libvirtd's status file, since libvirtd answers no call about a domain while its tunnel
/// sends the last bytes.
bool is_switching_over(const std::string& name) {
    std::ifstream status("/run/libvirt/qemu/" + name + ".xml");
    for (std::string line; std::getline(status, line);) {
        if (line.starts_with("<domstatus "))
            return line.find(" state='paused' reason='migration'") != line.npos;
    }
    return false;
}

/// False: the thread has to stop.
bool await_next_check(const std::stop_token& stop) {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any().wait_for(lock, stop, stall_check_interval, [] { return false; });
    return !stop.stop_requested();
}

}  // namespace

std::jthread end_migration_if_stalled(virDomainPtr domain, const std::string& target,
                                      Migrations& migrations) {
    const auto watch = [name = std::string(virDomainGetName(domain)), target,
                        &migrations](const std::stop_token& stop) {
        qemu::MigrationStream stream(qemu_pid(name));
        for (SocketNames suspects; await_next_check(stop);) {
            const bool has_stalled = stream.has_stalled();
            if (!target.empty() && !is_switching_over(name)) {
                suspects.clear();
                continue;
            }
            if (has_stalled) {
                migrations.note_stall();
                stream.shut_down();
            }
            suspects = shut_down_stalled_connections(target, suspects, migrations);
        }
    };
    try {
        return std::jthread(watch);
    } catch (const std::system_error&) {
        return {};  // A move or an abort must go ahead on a host that has no thread left.
    }
}

}  // namespace inquest::vmguard
