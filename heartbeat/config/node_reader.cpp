#include "heartbeat/config/node_reader.hpp"

#include "heartbeat/config/duration.hpp"
#include "heartbeat/config/http_names.hpp"
#include "heartbeat/config/known_keys.hpp"
#include "heartbeat/config/migration_reader.hpp"
#include "heartbeat/config/mux_times.hpp"
#include "heartbeat/config/netconsole_reader.hpp"
#include "heartbeat/config/proxmox_page.hpp"
#include "heartbeat/config/proxmox_table.hpp"
#include "heartbeat/config/section.hpp"
#include "heartbeat/config/suggestion.hpp"
#include "heartbeat/core/settings/duration_text.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::config {
namespace {

using namespace std::chrono_literals;

constexpr std::string_view node_file = "node.toml";

constexpr std::string_view mux_device = "watchdog-mux";
constexpr std::string_view mux_socket = "/run/watchdog-mux.sock";
constexpr std::size_t reason_bytes_max = 200;
constexpr std::size_t watchdog_path_max = 100;  ///< a socket's name takes no more

constexpr std::size_t device_path_max = 255;
constexpr std::size_t program_path_max = 255;

class NodeReader {
 public:
    NodeReader(const Value& root, Cluster cluster, HostConfig& config, Complaints& complaints)
        : root_(node_file, "", root, complaints),
          cluster_(cluster),
          config_(config),
          complaints_(complaints) {}

    void read() {
        root_.complain_of_unknown(keys_of_node_table(""));
        config_.interfaces.resize(config_.cluster.paths.size());
        config_.devices.resize(config_.cluster.paths.size());
        read_self();
        read_http();
        read_proxmox_page(root_.value(), complaints_);
        read_http_names(root_.value(), complaints_);
        if (const Value* table = root_.table("interface")) {
            read_interfaces({node_file, "interface", *table, complaints_});
        }
        if (const Value* table = root_.table("device")) {
            read_devices({node_file, "device", *table, complaints_});
        }
        warn_of_disks_without_device();
        if (const Value* table = root_.table("watchdog")) {
            read_watchdog({node_file, "watchdog", *table, complaints_});
        }
        config_.proxmox = read_proxmox_table(root_.value(), complaints_).without_quorum;
        if (const Value* table = root_.table("alerts")) {
            read_alerts({node_file, "alerts", *table, complaints_});
        }
        read_netconsole(root_.value(), complaints_);
        read_migration(root_.value(), complaints_);
    }

 private:
    void read_self() {
        const Value* written = root_.value().find("node");
        if (!written) {
            root_.complain(root_.value(), "node", "is missing",
                           "add node = \"NAME\", the name of this host in cluster.toml");
            return;
        }
        config_.self_line = written->line;
        const auto name = root_.text("node");
        if (!name || cluster_ == Cluster::absent) return;
        std::vector<std::string_view> names;
        for (const MemberConfig& member : config_.cluster.members) {
            if (member.name == *name) {
                config_.self = member.id;
                return;
            }
            names.push_back(member.name);
        }
        root_.complain(*written, "node", "\"" + *name + "\" is not a [[node]] of cluster.toml",
                       names.empty() ? "add it there" : suggestion(*name, names));
    }

    void read_http() {
        const auto written = root_.text("http");
        if (!written) return;
        config_.http = parse_http_endpoint(*written);
        if (!config_.http && !written->empty())
            root_.complain(*root_.value().find("http"), "http",
                           "\"" + *written + "\" is not an address with a port",
                           "write it as in \"127.0.0.1:9740\" or \"[::1]:9740\"; \"\" is off");
    }

    /// Where a field's name is that of a path; complains where it is of none.
    std::optional<std::size_t> path_of(const Section& section, const Field& field) const {
        std::vector<std::string_view> names;
        for (const PathConfig& path : config_.cluster.paths) names.push_back(path.name);
        const auto path = std::find(names.begin(), names.end(), field.name);
        if (path != names.end()) return static_cast<std::size_t>(path - names.begin());
        section.complain(field.value, field.name, "is not a path of cluster.toml",
                         suggestion(field.name, names));
        return std::nullopt;
    }

    void read_devices(const Section& section) {
        for (const Field& field : section.value().fields) {
            const auto written = section.text(field.name);
            if (written && (!written->starts_with('/') || written->size() > device_path_max ||
                            written->find('\0') != std::string::npos)) {
                section.complain(field.value, field.name, "is not a device path",
                                 "use an absolute path, such as \"/dev/disk/by-id/...\"");
            }
            if (cluster_ == Cluster::absent) continue;
            const auto path = path_of(section, field);
            if (!path) continue;
            if (config_.cluster.paths[*path].kind != PathKind::disk)
                section.complain(field.value, field.name, "is not a path of kind \"disk\"",
                                 "name its interface under [interface], or remove it");
            config_.devices[*path] = {written.value_or(""), field.value.line};
        }
    }

    /// The others have their own names for the disk, so none can be guessed.
    void warn_of_disks_without_device() {
        if (cluster_ == Cluster::absent) return;
        const Section devices(node_file, "device", root_.value(), complaints_);
        for (std::size_t i = 0; i < config_.cluster.paths.size(); ++i) {
            const PathConfig& path = config_.cluster.paths[i];
            const PathId id(static_cast<std::uint8_t>(i));
            if (path.kind != PathKind::disk || path.admin == Switched::off ||
                config_.endpoint(config_.self, id) == nullptr || config_.devices[i].line != 0)
                continue;
            devices.warn(
                root_.value(), path.name, "is missing, so " + path.name + " is blind on this node",
                "add it under [device], as in " + path.name + " = \"/dev/disk/by-id/...\"");
        }
    }

    void read_interfaces(const Section& section) {
        for (const Field& field : section.value().fields) {
            const auto written = section.text(field.name);
            if (written && !is_interface_name(*written)) {
                section.complain(field.value, field.name, "is not an interface name",
                                 "write it as `ip link` shows it, such as \"eth0\"");
            }
            if (cluster_ == Cluster::absent) continue;
            const auto path = path_of(section, field);
            if (!path) continue;
            if (config_.cluster.paths[*path].kind == PathKind::disk)
                section.complain(field.value, field.name, "is a disk, and has no interface",
                                 "name its device under [device]");
            if (config_.cluster.paths[*path].kind == PathKind::l2)
                section.complain(field.value, field.name,
                                 "is a link, and its interface is this node's address there",
                                 "remove it");
            config_.interfaces[*path] = {written.value_or(""), field.value.line};
        }
    }

    void read_watchdog(const Section& section) {
        section.complain_of_unknown(keys_of_node_table("[watchdog]"));
        WatchdogConfig read;
        const auto device = section.text("device");
        if (!section.value().find("device"))
            section.complain(section.value(), "device", "is missing",
                             "write device = \"/dev/watchdog\", or \"watchdog-mux\" where that "
                             "owns the device");
        if (!device) return;
        read.door = *device == mux_device ? WatchdogDoor::mux : WatchdogDoor::device;
        read.path = read.door == WatchdogDoor::mux
                        ? section.text("socket").value_or(std::string(mux_socket))
                        : *device;
        const std::string_view said =
            read.door == WatchdogDoor::mux && section.value().find("socket") ? "socket" : "device";
        const bool is_identity = read.door == WatchdogDoor::device &&
                                 read.path.starts_with(identity_prefix) &&
                                 read.path != identity_prefix;
        if (read.path.size() > watchdog_path_max || !(read.path.starts_with('/') || is_identity))
            return section.complain(*section.value().find(said), said,
                                    "is neither a path nor \"watchdog-mux\"",
                                    "write it as in \"/dev/watchdog\"");
        read.reset_time = section.duration("reset_time").value_or(read.reset_time);
        read_mux_times(section, read);
        read.trusted_because = section.text("trusted_because").value_or("");
        if (read.trusted_because.size() > reason_bytes_max)
            section.complain(*section.value().find("trusted_because"), "trusted_because",
                             "is longer than " + std::to_string(reason_bytes_max) + " bytes",
                             "say it in one sentence");
        check_watchdog(section, read);
        config_.watchdog = std::move(read);
    }

    void read_alerts(const Section& section) {
        section.complain_of_unknown(keys_of_node_table("[alerts]"));
        const auto program = section.text("notify");
        if (!section.value().find("notify"))
            section.complain(section.value(), "notify", "is missing",
                             "name the program to notify, or remove [alerts]");
        if (!program) return;
        if (!program->starts_with('/') || program->size() > program_path_max ||
            program->find('\0') != std::string::npos)
            return section.complain(*section.value().find("notify"), "notify",
                                    "is not a program path",
                                    "use an absolute path, such as \"/usr/local/bin/page\"");
        config_.notify = *program;
    }

    void read_mux_times(const Section& section, WatchdogConfig& read) {
        if (read.door == WatchdogDoor::mux) {
            read.client_timeout = section.duration("client_timeout").value_or(mux_client_timeout);
            read.device_timeout = section.duration("device_timeout").value_or(mux_device_timeout);
            for (const auto& [key, length] : {std::pair("client_timeout", read.client_timeout),
                                              std::pair("device_timeout", read.device_timeout)}) {
                if (length < 1s)
                    section.complain(*section.value().find(key), key, "is below a second",
                                     "write what watchdog-mux was built with");
            }
            return;
        }
        for (const std::string_view key : {"socket", "client_timeout", "device_timeout"}) {
            if (const Value* written = section.value().find(key))
                section.complain(*written, key, "applies only to watchdog-mux",
                                 "remove it, or write device = \"watchdog-mux\"");
        }
    }

    /// A device is set by the cluster's timings. watchdog-mux cannot be set: its node commits the
    /// longer time, and the others wait that long for this node only.
    void check_watchdog(const Section& section, const WatchdogConfig& read) {
        if (cluster_ == Cluster::absent) return;
        const Duration allowed = config_.cluster.timing.watchdog;
        const auto within = reset_within(read, config_.cluster.timing);
        const bool is_mux = read.door == WatchdogDoor::mux;
        const Duration timeout =
            is_mux ? read.client_timeout : device_timeout(allowed, read.reset_time);
        const Duration grace = config_.cluster.timing.restart_grace;
        if (within && timeout <= grace)
            section.complain(*section.value().find("device"), "device",
                             "fires after " + text(timeout) +
                                 ", which is not above restart_grace (" + text(grace) +
                                 "): it would reset a node whose daemon is excused",
                             is_mux ? "set restart_grace in cluster.toml lower"
                                    : "set `watchdog` in cluster.toml higher, or reset_time lower");
        if (within && *within > reset_within_max)
            section.complain(*section.value().find("device"), "device",
                             "resets this node only after " + text(*within) +
                                 ", and the limit is " + text(reset_within_max),
                             "check client_timeout, device_timeout and reset_time");
        if (within) return;
        const std::string least = duration_text(inquest::reset_within(1s, read.reset_time));
        section.complain(*section.value().find("device"), "device",
                         "cannot reset this node within " + text(allowed) +
                             " of its last lease, as `watchdog` of cluster.toml asks: it needs " +
                             least,
                         "set `watchdog` to " + least + " or more, or name another device");
    }

    Section root_;
    Cluster cluster_;
    HostConfig& config_;
    Complaints& complaints_;
};

}  // namespace

void read_node(const Value& root, Cluster cluster, HostConfig& config, Complaints& complaints) {
    NodeReader(root, cluster, config, complaints).read();
}

}  // namespace inquest::config
