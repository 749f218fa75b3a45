#include "heartbeat/config/known_keys.hpp"

#include "heartbeat/config/duration.hpp"
#include "heartbeat/config/host_config.hpp"
#include "heartbeat/config/mux_times.hpp"
#include "heartbeat/config/netconsole_reader.hpp"

#include <array>

namespace inquest::config {
namespace {

/// Such as "3s (new cluster: 10s) (fast: 400ms)".
std::string by_profile(Duration Timing::*key) {
    const Duration usual = Timing{}.*key;
    const Duration founded = Timing::founding().*key;
    const Duration fast = Timing::fast().*key;
    std::string preset = duration_text(usual);
    if (founded != usual) preset += " (new cluster: " + duration_text(founded) + ")";
    if (fast != usual) preset += " (fast: " + duration_text(fast) + ")";
    return preset;
}

std::vector<KnownKey> known_in_cluster_top() {
    return {
        {"cluster", "required",
         "The cluster's name. Nodes refuse the heartbeats of other clusters."},
        {"profile", "default",
         "`default` or `fast`: selects the default timings. `fast` needs dedicated processors."},
        {"timing", "", "A table of durations."},
        {"path", "required", "A table for each connection between the nodes."},
        {"node", "required", "A table for each member."},
        {"fence", "", "A table: the fence devices, and the rate of fencing."},
        {"placement", "", "A table: the limit of automatic placement."},
        {"recovery", "", "A table: remedies for faults on a living host."},
    };
}

std::vector<KnownKey> known_in_timing() {
    return {
        {"beat_interval", by_profile(&Timing::beat_interval),
         "Time between heartbeats on each path; 2ms to 10s."},
        {"path_limit", by_profile(&Timing::path_limit),
         "Silence after which a path is `silent`; 3 intervals to 1m."},
        {"condemn_after", by_profile(&Timing::condemn_after),
         "Silence on all paths after which an armed cluster condemns a node; `path_limit` plus 2 "
         "intervals, to 1h."},
        {"boot_grace", by_profile(&Timing::boot_grace),
         "How long a node that has not been heard yet stays `unknown`, and how much later than the "
         "others it may return after a loss of quorum; `condemn_after` to 1h."},
        {"lease", by_profile(&Timing::lease),
         "How long a node may run guarded VMs after the last heartbeat that enough voters heard; "
         "twice `path_limit` to 1h."},
        {"restart_grace", by_profile(&Timing::restart_grace),
         "How long the keeper sends heartbeats for a crashed daemon, once in ten minutes; 1ms to "
         "below `lease`."},
        {"watchdog", by_profile(&Timing::watchdog),
         "The longest time from the end of a lease to the watchdog reset; 5s to 1h. The device's "
         "timeout, a little under half of it, must exceed `restart_grace`. Without this key it "
         "grows with `condemn_after`, up to 23s, unless `lease` is below 30s."},
        {"margin", by_profile(&Timing::margin),
         "Extra wait before a node counts as self-fenced; 1ms to 1h."},
        {"pulse_limit", by_profile(&Timing::pulse_limit),
         "An RDMA path is `frozen` when the peer's memory is readable but unchanged for this long, "
         "and at least for `path_limit`; 1ms to 1h."},
    };
}

std::vector<KnownKey> known_in_placement() {
    return {
        {"overcommit_percent", "no limit (new cluster: 0)",
         "Automatic placement may promise the guests of a node this much more than its memory; 0 "
         "to 1000."},
    };
}

std::vector<KnownKey> known_in_recovery() {
    const RecoveryPolicy policy;
    return {
        {"on_storage_loss", std::string(word(policy.on_storage_loss)),
         "`recover` restarts a VM elsewhere, and fences a host whose storage hangs."},
        {"storage_timeout", duration_text(policy.storage_timeout),
         "A disk counts as lost after this time; 10s to 1h."},
        {"fence_unguarded", "false",
         "A host whose storage hangs is fenced although unguarded VMs run there."},
        {"on_network_loss", std::string(word(policy.on_network_loss)),
         "`migrate` moves a VM live when its bridge has no uplink; `recover` also restarts it "
         "elsewhere if it must."},
        {"probe_vlans", "false", "The nodes send test frames on the guests' VLANs."},
        {"power_on", "false", "A host that was fenced is powered on again."},
        {"mend_bonds", "false",
         "A node changes the active leg of a bond when that leg drops frames."},
        {"migration_path", "", "The path that live migrations take while it works."},
        {"migration_exclude", "", "A list of the paths that no live migration takes."},
        {"detour_over", "",
         "A list of the paths that carry the traffic of a path that has failed."},
    };
}

std::vector<KnownKey> known_in_path() {
    return {
        {"name", "required", "A unique name."},
        {"kind", "required",
         "`udp` for an IP network, `l2` for an Ethernet link such as one leg of a bond, `disk` for "
         "a shared disk, `rdma` for InfiniBand or RoCE."},
        {"fate", "required",
         "The name of its failure domain, such as a switch, card or storage array."},
        {"port", std::to_string(beat_port),
         "The UDP port. On `l2` it separates clusters; a disk has none."},
        {"off", "false", "Disables the path."},
    };
}

std::vector<KnownKey> known_in_member() {
    return {
        {"name", "required", "A unique name; not `all`, `coordinator` or `self`."},
        {"id", "required", "1 to 65535, unique. Never reuse it for another machine."},
        {"role", "voter", "`voter`, or `witness`, which runs no VMs."},
        {"vote", "",
         "`true` or `false`; only for a cluster from files alone. A push ignores it with a "
         "warning."},
        {"address", "",
         "`address.PATH` is the node's IPv4 or IPv6 address on that path. On `l2` write `dev:eth1` "
         "or `dev:eth1:vlan7`, on a disk `slot-1` to `slot-64`."},
        {"fence", "", "A table: how this node is fenced."},
    };
}

std::vector<KnownKey> known_in_member_fence() {
    const FenceTopology plan;
    return {
        {"levels", "",
         "A list, tried in order. A level is a device's name, `self`, `operator`, or several of "
         "them joined by `+` that must all succeed."},
        {"delay", duration_text(plan.delay),
         "Wait between the condemnation and the first device; up to 5m."},
        {"panic_delay", duration_text(plan.panic_delay),
         "The same wait after an announced kernel panic, so that a crash dump can finish; up to "
         "30m. The longer of the two counts."},
        {"priority", std::to_string(plan.priority),
         "Among several condemned nodes, the highest is fenced first; 0 to 255."},
        {"fate", "", "The rack, chassis or power feed that the node shares with others."},
        {"any_outlet_suffices", "false",
         "Each of the node's outlets alone cuts all its power, so they may stand in separate "
         "levels."},
    };
}

std::vector<KnownKey> known_in_fence() {
    const FenceRateLimit rate;
    return {
        {"limit", std::to_string(rate.limit),
         "So many nodes may be powered off or cut off from storage within `window`; 1 to 32. The "
         "next node is `held`."},
        {"window", duration_text(rate.window), "The period of `limit`; up to 24h."},
        {"device", "", "A table for each fence device."},
    };
}

std::vector<KnownKey> known_in_fence_device() {
    return {
        {"name", "required", "A unique name; not `self` or `operator`."},
        {"agent", "required", "A program `fence_...` in `/usr/sbin`."},
        {"proves", "power",
         "`power` if the device powers the node off, `storage` if it cuts it off from its "
         "storage."},
        {"options", "",
         "`options.NAME` is an option of the agent: text, number or boolean. Secrets, action, node "
         "name and plug are refused."},
        {"plugs", "",
         "`plugs.NODE` is the node's outlet, blade or machine on a shared device, as text."},
        {"secrets", "",
         "The name of a file in `/etc/inquest/fence`, mode 0600, with further options."},
        {"run_by", "all other nodes", "A list of the nodes that may run the agent."},
        {"timeout", duration_text(fence_timeout_default),
         "The limit for one whole fencing operation; 1s to 10m."},
        {"covers", "",
         "A list of the storages that a storage device cuts, as `inquest vm show VM` names them, "
         "such as `rbd:vms`. Without it, the disks that the option `devices` names by WWN."},
    };
}

std::vector<KnownKey> known_in_node_top() {
    return {
        {"node", "required", "This host's name in `cluster.toml`."},
        {"http", to_text(HttpEndpoint{}),
         "The address of the status page and the metrics. An empty one disables both."},
        {"http_names", "",
         "A list of host names. The page answers only under these, `localhost` and IP addresses. "
         "Without any, it checks `Host` only on loopback."},
        {"interface", "",
         "`interface.PATH` is the interface of that path. Without it, the one that has the node's "
         "address."},
        {"device", "",
         "`device.PATH` is the absolute name of the disk of a `disk` path. Without it the path is "
         "blind on this host."},
        {"watchdog", "",
         "A table: the device that resets this machine when it runs guarded VMs without a lease."},
        {"alerts", "", "A table: a program for each alert."},
        {"proxmox", "", "A table: settings for Proxmox VE."},
        {"proxmox_page", "",
         "The address and port of the page behind Proxmox's log-in. With an empty one the wizard "
         "stops asking."},
        {"netconsole", "",
         "A table. With it, this node announces a kernel panic and listens for those of its "
         "peers."},
        {"migration", "", "A table: your own transport for live migration on libvirt."},
    };
}

std::vector<KnownKey> known_in_watchdog() {
    return {
        {"device", "required",
         "A file such as `/dev/watchdog0`, an identity from sysfs such as `identity:iTCO_wdt`, or "
         "`watchdog-mux`. Prefer the identity: the kernel numbers watchdogs in load order."},
        {"socket", "/run/watchdog-mux.sock", "The socket of watchdog-mux."},
        {"reset_time", duration_text(reset_time_default),
         "The time from the watchdog's expiry until the machine has stopped."},
        {"client_timeout", duration_text(mux_client_timeout),
         "The clients' timeout that is compiled into watchdog-mux, which cannot be queried."},
        {"device_timeout", duration_text(mux_device_timeout),
         "The device's timeout that is compiled into watchdog-mux."},
        {"trusted_because", "",
         "Your reason to rely on a reset that Inquest does not trust by itself, such as "
         "softdog's."},
    };
}

std::vector<KnownKey> known_in_netconsole() {
    return {
        {"port", std::to_string(netconsole_port_default),
         "The UDP port, the same on all nodes. If it is taken, `inquestd` warns and keeps trying."},
    };
}

std::vector<KnownKey> known_in_alerts() {
    return {
        {"notify", "required",
         "The absolute name of a program that runs for each alert, on each node that sees it. It "
         "must belong to root, and only root may write it."},
    };
}

std::vector<KnownKey> known_in_migration() {
    return {
        {"uri", "",
         "How libvirt reaches another node, with `{}` for its address. `inquest-guardd --move` "
         "overrides it."},
    };
}

std::vector<KnownKey> known_in_proxmox() {
    return {
        {"guard_by_tag", "false", "Guard a guest of this node when a user adds the tag `inquest`."},
        {"lower_expected_votes", "false",
         "Without corosync's quorum, run `pvecm expected` when all missing nodes are fenced."},
        {"start_without_quorum", "false",
         "Without corosync's quorum, start a VM without moving its file."},
    };
}

struct KeySource {
    std::string_view file;
    std::string_view header;
    std::vector<KnownKey> (*keys)();
};

constexpr std::array key_sources{
    KeySource{"cluster.toml", "", known_in_cluster_top},
    KeySource{"cluster.toml", "[timing]", known_in_timing},
    KeySource{"cluster.toml", "[placement]", known_in_placement},
    KeySource{"cluster.toml", "[recovery]", known_in_recovery},
    KeySource{"cluster.toml", "[[path]]", known_in_path},
    KeySource{"cluster.toml", "[[node]]", known_in_member},
    KeySource{"cluster.toml", "[node.fence]", known_in_member_fence},
    KeySource{"cluster.toml", "[fence]", known_in_fence},
    KeySource{"cluster.toml", "[[fence.device]]", known_in_fence_device},
    KeySource{"node.toml", "", known_in_node_top},
    KeySource{"node.toml", "[watchdog]", known_in_watchdog},
    KeySource{"node.toml", "[netconsole]", known_in_netconsole},
    KeySource{"node.toml", "[alerts]", known_in_alerts},
    KeySource{"node.toml", "[migration]", known_in_migration},
    KeySource{"node.toml", "[proxmox]", known_in_proxmox},
};

std::vector<std::string_view> known_names(std::string_view file, std::string_view header) {
    std::vector<std::string_view> names;
    for (const KeySource& source : key_sources) {
        if (source.file != file || source.header != header) continue;
        for (const KnownKey& key : source.keys()) names.push_back(key.name);
    }
    return names;
}

}  // namespace

std::vector<KeyTable> key_tables() {
    std::vector<KeyTable> tables;
    tables.reserve(key_sources.size());
    for (const KeySource& source : key_sources)
        tables.push_back({source.file, source.header, source.keys()});
    return tables;
}

std::vector<std::string_view> keys_of_cluster_table(std::string_view header) {
    return known_names("cluster.toml", header);
}

std::vector<std::string_view> keys_of_node_table(std::string_view header) {
    return known_names("node.toml", header);
}

}  // namespace inquest::config
