// Chooses this node's netconsole targets: one broadcast target on each IP path that can carry it.
#pragma once

#include "heartbeat/config/here.hpp"
#include "heartbeat/config/host_config.hpp"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace inquest::netconsole {

struct Target {
    std::string path;
    std::string interface;
    config::Address source;
    std::uint16_t port = 0;

    bool is_ipv6() const { return source.family == config::Family::ipv6; }
    const char* destination() const { return is_ipv6() ? "ff02::1" : "255.255.255.255"; }
};

struct TargetPlan {
    std::vector<Target> targets;
    std::vector<std::string> obstacles;  ///< why IP paths have no target
};

bool modprobe_finds_module();

struct Host {
    std::filesystem::path sys = "/sys";
    std::string kernel_release;
    std::vector<config::LocalAddress> addresses;
    std::filesystem::path root = "/";  ///< of /proc and /run
    bool (*is_module_installed)() = modprobe_finds_module;
};

Host this_host();

bool has_kdump(const Host& host);

/// Why no interface of this host could announce a panic.
std::optional<std::string> host_obstacle(const Host& host);
std::optional<std::string> interface_obstacle(const std::string& name, const Host& host);

TargetPlan plan_targets(const config::HostConfig& config, std::uint16_t port, const Host& host);

/// Why this node would announce no panic, even with [netconsole]. Empty: it would.
std::string why_unannounced(const config::HostConfig& config, const Host& host);

}  // namespace inquest::netconsole
