#include "vmguard/proxmox/preloaded_qm.hpp"

#include "vmguard/proxmox/config/task_record.hpp"

#include <algorithm>
#include <array>
#include <sys/socket.h>
#include <utility>
#include <vector>

namespace inquest::proxmox {
namespace {

/// More would take processors from the fence agents.
constexpr std::size_t preloaded_max = 4;
/// Each takes 130 MiB, which placement must hardly miss.
constexpr std::uint32_t available_mib_per_qm = 4096;
constexpr Duration preloaded_for = std::chrono::minutes(1);

/// The two statements of /usr/sbin/qm, with a wait between them. It writes one byte to its input, a
/// socket, once it is loaded. systemd-run would expand a dollar sign.
std::string waiting_qm() {
    return std::string(
               "use PVE::CLI::qm; use POSIX (); POSIX::write(0, '.', 1); "
               "@ARGV = ('start', <STDIN> // exit); @ENV{") +
           own_start_variable + "} = @ARGV[1]; PVE::CLI::qm->run_cli_handler();";
}

}  // namespace

PreloadedQm::PreloadedQm() {
    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) return;
    input_ = Descriptor(ends[0]);
    const Descriptor other(ends[1]);
    const std::vector<std::string> words{"perl", "-e", waiting_qm()};
    task_ = std::make_unique<Task>(words, other.get());
}

std::unique_ptr<Task> PreloadedQm::start(const std::string& id) {
    if (!task_) return nullptr;
    for (char loaded = 0; ::recv(input_.get(), &loaded, 1, MSG_DONTWAIT) != 1;) {
        if (!task_->goes_on(std::chrono::milliseconds(10))) return nullptr;
    }
    if (::send(input_.get(), id.data(), id.size(), MSG_NOSIGNAL) < 0) return nullptr;
    input_.close();
    return std::move(task_);
}

std::set<std::string> stranded_vms(const Survey& cluster, const wire::DesiredState& desired) {
    std::set<std::string> nodes, ids;
    for (const std::string& name : desired.condemned_nodes) nodes.insert(cluster.node_named(name));
    nodes.erase("");
    if (nodes.empty() || nodes.contains(cluster.self) || desired.is_in_maintenance) return ids;
    for (const wire::DesiredVm& vm : desired.vms) {
        const Guest& guest = cluster.guest(vm.name);
        if (nodes.contains(guest.node) && !guest.is_container && vm.is_allowed && !vm.is_stopped)
            ids.insert(vm.name);
    }
    return ids;
}

void QmPool::prepare(const std::set<std::string>& stranded, std::uint32_t available_mib,
                     Instant now) {
    const std::lock_guard lock(mutex_);
    if (std::exchange(stranded_, stranded) != stranded) changed_ = now;
    std::erase_if(served_, [&](const std::string& id) { return !stranded.contains(id); });
    const std::size_t awaited =
        now - changed_ < preloaded_for ? stranded.size() - served_.size() : 0;
    const std::size_t room =
        std::clamp<std::size_t>(available_mib / available_mib_per_qm, 1, preloaded_max);
    while (idle_.size() > awaited) idle_.pop_back();
    while (idle_.size() < std::min(awaited, room)) idle_.push_back(std::make_unique<PreloadedQm>());
}

std::unique_ptr<PreloadedQm> QmPool::take(const std::string& id) {
    const std::lock_guard lock(mutex_);
    if (!served_.insert(id).second) return nullptr;
    if (idle_.empty()) return std::make_unique<PreloadedQm>();
    std::unique_ptr<PreloadedQm> oldest = std::move(idle_.front());
    idle_.pop_front();
    return oldest;
}

}  // namespace inquest::proxmox
