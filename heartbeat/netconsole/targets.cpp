#include "heartbeat/netconsole/targets.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/netconsole/configfs.hpp"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <net/if.h>
#include <optional>
#include <sys/utsname.h>
#include <utility>

namespace inquest::netconsole {
namespace {

namespace fs = std::filesystem;

bool is_kernel_before(const Host& host, std::pair<int, int> version) {
    int major = 0;
    int minor = 0;
    return std::sscanf(host.kernel_release.c_str(), "%d.%d", &major, &minor) == 2 &&
           std::pair(major, minor) < version;
}

/// A target on a VLAN also puts the device below it into netpoll mode.
bool is_on_bridge(const fs::path& device) {
    std::error_code error;
    if (fs::exists(device / "bridge", error)) return true;
    for (const fs::directory_entry& entry : fs::directory_iterator(device, error)) {
        if (entry.path().filename().string().starts_with("lower_") && is_on_bridge(entry.path()))
            return true;
    }
    return false;
}

unsigned long number_in(const fs::path& file) {
    return std::strtoul(files::read_start(file).value_or("").c_str(), nullptr, 0);
}

}  // namespace

bool modprobe_finds_module() {
    return !service::output_of({"modprobe", "--dry-run", "netconsole"}, std::chrono::seconds(10))
                .has_failed;
}

bool has_kdump(const Host& host) { return number_in(host.sys / "kernel/kexec_crash_loaded") != 0; }

std::optional<std::string> host_obstacle(const Host& host) {
    std::error_code error;
    if (fs::exists(host.root / "run/systemd/container", error))
        return "a container has no kernel of its own";
    // netconsole is CON_NBCON_ATOMIC_UNSAFE there, so only the last step of panic() flushes it.
    if (!is_kernel_before(host, {7, 0})) {
        if (has_kdump(host)) return "from Linux 7.0 on, kdump starts before netconsole sends";
        if (number_in(host.root / "proc/sys/kernel/panic") != 0)
            return "from Linux 7.0 on, kernel.panic reboots the host before netconsole sends";
    }
    const Module module = module_state(host.sys);
    if (module == Module::sends_everything) return "netconsole is in use without oops_only";
    if (module == Module::absent && !host.is_module_installed())
        return "this kernel lacks the module netconsole";
    return std::nullopt;
}

std::optional<std::string> interface_obstacle(const std::string& name, const Host& host) {
    constexpr unsigned long ethernet = 1;
    const fs::path device = host.sys / "class/net" / name;
    // netpoll writes an Ethernet header, which IPoIB and tunnels cannot send.
    if (number_in(device / "type") != ethernet) return name + " is not Ethernet";
    const unsigned long flags = number_in(device / "flags");
    // The kernel would bring the interface up, against the administrator's will.
    if ((flags & IFF_UP) == 0) return name + " is down";
    // sysfs does not name the kind. A dummy takes a target, and drops its frames.
    std::error_code error;
    if ((flags & IFF_NOARP) != 0 && !fs::exists(device / "device", error))
        return name + " is a dummy, or another virtual interface without neighbours";
    // From Linux 6.12 on, veth has no netpoll. A bridge with a target then refuses each new veth
    // port, so a container, or a VM behind Proxmox VE's firewall, would not start.
    if (!is_kernel_before(host, {6, 12}) && is_on_bridge(device))
        return name + " uses a bridge, where this kernel's netconsole would lock out veth ports";
    return std::nullopt;
}

Host this_host() {
    utsname name{};
    ::uname(&name);
    Host host{.kernel_release = name.release};
    if (auto addresses = config::addresses_here()) host.addresses = std::move(*addresses);
    return host;
}

TargetPlan plan_targets(const config::HostConfig& config, std::uint16_t port, const Host& host) {
    TargetPlan plan;
    for (const config::Endpoint& own : config.endpoints) {
        const PathConfig& path = config.cluster.paths[own.path.value];
        if (own.member != config.self || !is_ip(own.address) || path.admin == Switched::off)
            continue;
        const auto local =
            std::ranges::find(host.addresses, own.address.text, &config::LocalAddress::address);
        if (local == host.addresses.end()) {
            plan.obstacles.push_back(path.name + " has no address");
            continue;
        }
        // An IPv4 address may have a label, such as "eth0:1".
        const std::string interface = local->interface.substr(0, local->interface.find(':'));
        if (const auto obstacle = interface_obstacle(interface, host))
            plan.obstacles.push_back("on " + path.name + ", " + *obstacle);
        else
            plan.targets.push_back({path.name, interface, own.address, port});
    }
    // Last, so that a host without a fit interface does not run modprobe in each round.
    if (const auto obstacle = plan.targets.empty() ? std::nullopt : host_obstacle(host))
        return {.targets = {}, .obstacles = {*obstacle}};
    return plan;
}

std::string why_unannounced(const config::HostConfig& config, const Host& host) {
    const TargetPlan plan = plan_targets(config, 0, host);
    if (!plan.targets.empty()) return "";
    return plan.obstacles.empty() ? "this node has no IP path" : join(plan.obstacles, "; ");
}

}  // namespace inquest::netconsole
