#include "dashboards/webd/metrics.hpp"

#include "dashboards/webd/picture.hpp"
#include "heartbeat/base/wall/wall.hpp"
#include "heartbeat/core/detector/path_state.hpp"
#include "heartbeat/core/detector/verdict.hpp"
#include "heartbeat/health/code.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

namespace inquest::web {
namespace {

using nlohmann::json;
using prometheus::ClientMetric;
using prometheus::MetricFamily;
using prometheus::MetricType;
using Labels = std::vector<ClientMetric::Label>;

/// The microseconds of a second.
constexpr double us = 1e6;

constexpr std::array verdicts{
    Verdict::unknown, Verdict::alive,       Verdict::degraded, Verdict::suspect, Verdict::lost,
    Verdict::left,    Verdict::partitioned, Verdict::hung,     Verdict::held,    Verdict::fenced};

/// One metric name with its series.
class Family {
 public:
    Family(std::vector<MetricFamily>& page, const char* name, const char* help, MetricType type)
        : page_(page), family_{fmt::format("inquest_{}", name), help, type, {}} {}
    ~Family() {
        if (!family_.metric.empty()) page_.push_back(std::move(family_));
    }
    Family(const Family&) = delete;
    Family& operator=(const Family&) = delete;

    template <typename Number, typename = std::enable_if_t<std::is_arithmetic_v<Number>>>
    void add(Number value, Labels labels = {}) {
        ClientMetric& metric = put(std::move(labels));
        (family_.type == MetricType::Counter ? metric.counter.value : metric.gauge.value) =
            static_cast<double>(value);
    }
    void add(Duration value, Labels labels = {}) {
        add(std::chrono::duration<double>(value).count(), std::move(labels));
    }
    /// An unknown value gives no series.
    template <typename Value>
    void add(const std::optional<Value>& value, Labels labels = {}) {
        if (value) add(*value, std::move(labels));
    }

    /// `times` has one count more than there are bounds: the last one is what exceeded them all.
    void add_histogram(const json& times, const json& bounds_us, Labels labels = {}) {
        ClientMetric::Histogram& histogram = put(std::move(labels)).histogram;
        histogram.sample_sum = times.at("sum_us").get<double>() / us;
        for (std::size_t i = 0; i < times.at("counts").size(); ++i) {
            histogram.sample_count += times["counts"][i].get<std::uint64_t>();
            if (i < bounds_us.size())
                histogram.bucket.push_back(
                    {histogram.sample_count, bounds_us[i].get<double>() / us});
        }
    }

 private:
    ClientMetric& put(Labels labels) {
        ClientMetric& metric = family_.metric.emplace_back();
        metric.label = std::move(labels);
        return metric;
    }

    std::vector<MetricFamily>& page_;
    MetricFamily family_;
};

class Page {
 public:
    Family gauge(const char* name, const char* help) {
        return {families, name, help, MetricType::Gauge};
    }
    Family counter(const char* name, const char* help) {
        return {families, name, help, MetricType::Counter};
    }
    Family histogram(const char* name, const char* help) {
        return {families, name, help, MetricType::Histogram};
    }

    std::vector<MetricFamily> families;
};

std::string text(const json& object, const char* name) {
    return object.at(name).get<std::string>();
}

double number(const json& object, const char* name) { return object.at(name).get<double>(); }

// ---- Findings ----------------------------------------------------------------------------------

Labels labels_of(const api::Item& item) {
    return {{"code", item.code},
            {"subject", item.subject},
            {"severity", std::string(word(item.severity))}};
}

void findings(Page& page, const api::Health& list, bool is_armed) {
    if (MetricFamily all = finding_metric(list); !all.metric.empty())
        page.families.push_back(std::move(all));
    const auto now = parse_wall(list.time);
    Family due = page.gauge("finding_due", "Whether the item has lasted long enough for a message");
    for (const api::Item& item : list.findings) {
        const health::Row& row = health::row_of(item);
        const auto since = parse_wall(item.since);
        const bool is_told = is_armed || row.told != health::Told::if_armed;
        due.add(is_told && now && since && *now - *since >= row.delay, labels_of(item));
    }
}

// ---- The node and the cluster ------------------------------------------------------------------

void node(Page& page, const api::Status& status, const json& counters) {
    const std::string& self = status.node;
    page.gauge("build_info", "The version of inquestd").add(1, {{"version", status.version}});
    page.gauge("node_info", "Which node of which cluster this is")
        .add(1, {{"cluster", status.cluster}, {"node", self}});
    page.gauge("config_info", "Digest of the configuration; all nodes have the same")
        .add(1, {{"hash", text(counters, "config")}});
    page.gauge("quorate", "Whether this node hears a majority of the votes").add(status.quorate);
    page.gauge("votes_together", "Votes that hear each other, this node's among them")
        .add(status.votes_together);
    page.gauge("votes_needed", "Votes that a majority takes").add(status.votes_needed);
    page.gauge("armed", "Whether the cluster may act, or only observes").add(status.armed);
    page.gauge("isolated", "Whether this node receives no heartbeats on any path")
        .add(status.isolated);
    page.gauge("coordinator", "Whether this node leads the ledger").add(status.coordinator == self);
    page.gauge("lease_remaining_seconds", "For how long this node may still run guarded VMs")
        .add(status.lease_remaining);
    page.gauge("lease_length_seconds", "How long a lease is").add(status.lease.length);
    const api::WatchdogState& watchdog = status.watchdog;
    page.gauge("watchdog_open", "Whether this node's watchdog would reset it").add(watchdog.open);
    page.gauge("watchdog_fed", "Whether the watchdog is fed").add(watchdog.fed);
    page.gauge("watchdog_holder_missing", "Whether a restart of inquestd would reset this node")
        .add(!watchdog.holder_error.empty());
    page.gauge("watchdog_timeout_seconds", "The watchdog resets so long after the last feed")
        .add(watchdog.reset_within);
}

void peers(Page& page, const api::Status& status) {
    {
        Family maintenance = page.gauge("maintenance", "Whether the node is in maintenance mode");
        maintenance.add(status.maintenance, {{"node", status.node}});
        for (const api::Peer& peer : status.peers)
            maintenance.add(peer.maintenance, {{"node", peer.name}});
    }
    {
        Family disk = page.gauge("state_disk", "1 for the state that the node's state disk is in");
        disk.add(1, {{"node", status.node}, {"state", status.state_disk.text()}});
        for (const api::Peer& peer : status.peers)
            disk.add(1, {{"node", peer.name}, {"state", peer.state_disk.text()}});
    }
    {
        Family verdict = page.gauge("peer_verdict", "1 for what this node holds of the peer");
        for (const api::Peer& peer : status.peers) {
            for (const Verdict each : verdicts)
                verdict.add(peer.verdict == each,
                            {{"peer", peer.name}, {"verdict", std::string(word(each))}});
        }
    }
    Family margin =
        page.gauge("verdict_margin_seconds",
                   "How short of being silent on all paths the peer was at worst, lately");
    for (const api::Peer& peer : status.peers) margin.add(peer.margin, {{"peer", peer.name}});
}

// ---- Fencing and VMs ---------------------------------------------------------------------------

void fences(Page& page, const api::Status& status) {
    {
        Family ready = page.gauge("fence_ready",
                                  "Whether the device would switch the node off, asked from here");
        Family age =
            page.gauge("fence_probe_age_seconds", "Time since this node probed the device");
        Family slow = page.gauge("fence_slow", "Whether a power-off would come near the timeout");
        for (const api::FenceProbe& device : status.fence) {
            if (device.from != status.node) continue;
            const Labels labels{{"node", device.node}, {"device", device.device}};
            ready.add(device.ready, labels);
            age.add(device.age, labels);
            slow.add(device.slow, labels);
        }
    }
    Family fenceable = page.gauge("node_fenceable", "1 for how the node could be switched off");
    for (const api::Fenceable& node : status.fenceable)
        fenceable.add(1, {{"node", node.node}, {"state", node.state.text()}});
}

void guests(Page& page, const api::Vms& vms) {
    {
        Family state = page.gauge("vm_state", "1 for the state that the guarded VM is in");
        for (const api::Vm& vm : vms.vms)
            state.add(1, {{"vm", exact_name(vm)}, {"state", vm.state.text()}});
    }
    {
        Family down = page.gauge("vm_down_seconds",
                                 "The length of the VM's outage once that exceeds its bound, or 0");
        for (const api::Vm& vm : vms.vms) {
            down.add(vm.down.value_or(Duration::zero()), {{"vm", exact_name(vm)}});
        }
    }
    {
        Family owner = page.gauge("vm_owner_info", "Which node may run the guarded VM");
        for (const api::Vm& vm : vms.vms) {
            if (vm.owner) owner.add(1, {{"vm", exact_name(vm)}, {"node", *vm.owner}});
        }
    }
    {
        Family starts = page.counter("vm_starts_total", "How often the VM was given to a node");
        for (const api::Vm& vm : vms.vms) starts.add(vm.epoch, {{"vm", exact_name(vm)}});
    }
    {
        Family dangers =
            page.gauge("vm_findings", "Findings that endanger the VM's data or its failover");
        for (const api::Vm& vm : vms.vms) {
            const auto alerting = std::ranges::count(vm.findings, true, &api::VmFinding::alert);
            dangers.add(alerting, {{"vm", exact_name(vm)}});
        }
    }
    {
        Family kinds = page.gauge("vm_finding_info", "1 for each kind of finding that the VM has");
        for (const api::Vm& vm : vms.vms) {
            std::set<std::string> found;
            for (const api::VmFinding& finding : vm.findings) found.insert(finding.kind);
            for (const std::string& kind : found)
                kinds.add(1, {{"vm", exact_name(vm)}, {"kind", kind}});
        }
    }
    Family unplaced =
        page.gauge("vm_homeless_if_lost", "VMs that would have room nowhere if the node were lost");
    for (const api::Room& room : vms.rooms)
        unplaced.add(room.stranded.size(), {{"node", room.node}});
}

// ---- Paths -------------------------------------------------------------------------------------

/// One value of each path to each peer.
struct PeerPath {
    const api::Path& path;
    const api::PathPeer& peer;

    Labels labels() const {
        return {{"peer", peer.name}, {"path", path.name}, {"kind", path.kind.text()}};
    }
};

std::vector<PeerPath> peer_paths(const api::Paths& paths) {
    std::vector<PeerPath> all;
    for (const api::Path& path : paths.paths) {
        for (const api::PathPeer& peer : path.peers) all.push_back({path, peer});
    }
    return all;
}

void path_states(Page& page, const std::vector<PeerPath>& all) {
    {
        Family up = page.gauge("path_up", "Whether the peer is heard on the path");
        for (const PeerPath& one : all) {
            const auto& state = one.peer.state;
            up.add(state == PathState::fresh || state == PathState::late, one.labels());
        }
    }
    Family states = page.gauge("path_state", "1 for the state that the path is in");
    for (const PeerPath& one : all) {
        for (int i = 0; i < inquest::path_states; ++i) {
            const auto state = static_cast<PathState>(i);
            Labels labels = one.labels();
            labels.push_back({"state", std::string(word(state))});
            states.add(one.peer.state == state, std::move(labels));
        }
    }
}

void path_quality(Page& page, const std::vector<PeerPath>& all, const api::Status& status) {
    {
        const auto now = parse_wall(status.time);
        Family heard = page.gauge("path_last_heard_timestamp_seconds",
                                  "When the last beat of the peer came on the path");
        for (const PeerPath& one : all) {
            if (now && one.peer.age)
                heard.add(now->time_since_epoch() - *one.peer.age, one.labels());
        }
    }
    {
        Family loss = page.gauge("path_loss_ratio", "Share of the peer's beats that were lost");
        for (const PeerPath& one : all) loss.add(one.peer.loss, one.labels());
    }
    {
        Family detour = page.gauge("path_detour", "Whether another path carries its traffic");
        for (const PeerPath& one : all) detour.add(!one.peer.detour.empty(), one.labels());
    }
    Family flaps = page.counter("path_flaps_total", "How often the path fell silent");
    for (const PeerPath& one : all) flaps.add(one.peer.flaps, one.labels());
}

void bus_links(Page& page, const std::vector<PeerPath>& all) {
    const auto each = [&](Family family, auto member) {
        for (const PeerPath& one : all) {
            if (one.peer.bus)
                family.add((*one.peer.bus).*member,
                           {{"peer", one.peer.name}, {"path", one.path.name}});
        }
    };
    each(page.gauge("bus_link_up", "Whether the ledger's messages pass"), &api::BusLink::up);
    each(page.gauge("bus_link_latency_seconds", "Round trip of the ledger's messages"),
         &api::BusLink::latency);
    each(page.counter("bus_link_downs_total", "How often the ledger's link went down"),
         &api::BusLink::downs);
}

// ---- This host's own links ---------------------------------------------------------------------

void local_halves(Page& page, const api::Paths& paths) {
    Family up = page.gauge("path_local_up", "Whether this node's own side of the path works");
    for (const api::Path& path : paths.paths) {
        if (path.off) continue;
        up.add(path.local.good, {{"path", path.name}, {"kind", path.kind.text()}});
    }
}

void path_warnings(Page& page, const api::Paths& paths) {
    std::set<std::pair<std::string, std::string>> raised;
    for (const api::PathWarning& warning : paths.warnings) {
        for (const std::string& path : warning.paths) raised.emplace(path, warning.cause.text());
    }
    Family family = page.gauge("path_warning", "Whether the path is getting worse, by cause");
    for (const api::Path& path : paths.paths) {
        const std::string& name = path.name;
        for (const char* cause : {"loss", "errors", "speed", "mtu"})
            family.add(raised.contains({name, cause}), {{"path", name}, {"cause", cause}});
    }
}

/// The parts below the paths, each once, though several paths may use it.
struct Hardware {
    std::vector<api::Bond> bonds;
    std::vector<api::Link> links;
    std::vector<api::Hca> ports;
};

Hardware hardware_of(const api::Paths& paths) {
    Hardware all;
    std::set<std::string> known;
    const auto is_new = [&](const std::string& key) { return known.insert(key).second; };
    for (const api::Path& path : paths.paths) {
        const api::LocalEnd& end = path.local;
        if (end.bond && is_new("bond " + end.bond->name)) all.bonds.push_back(*end.bond);
        if (end.hca && is_new(fmt::format("port {} {}", end.hca->device, end.hca->port)))
            all.ports.push_back(*end.hca);
        for (const api::Link& link : end.links) {
            if (is_new("link " + link.name)) all.links.push_back(link);
        }
    }
    return all;
}

void bonds(Page& page, const std::vector<api::Bond>& all) {
    const auto each = [&](Family family, auto member) {
        for (const api::Bond& bond : all) {
            for (const api::BondLeg& leg : bond.legs)
                family.add(leg.*member, {{"bond", bond.name}, {"leg", leg.name}});
        }
    };
    each(page.gauge("bond_leg_up", "Whether the leg could carry the bond"), &api::BondLeg::good);
    each(page.gauge("bond_leg_in_use", "Whether the bond runs on the leg"), &api::BondLeg::in_use);
}

void links(Page& page, const std::vector<api::Link>& all) {
    const auto each = [&](Family family, auto received, auto sent) {
        for (const api::Link& link : all) {
            family.add(link.*received, {{"link", link.name}, {"direction", "receive"}});
            family.add(link.*sent, {{"link", link.name}, {"direction", "transmit"}});
        }
    };
    each(page.counter("link_errors_total", "Damaged packets, as the kernel counts them"),
         &api::Link::received_wrong, &api::Link::sent_wrong);
    each(page.counter("link_drops_total", "Dropped packets, as the kernel counts them"),
         &api::Link::received_dropped, &api::Link::sent_dropped);
}

void hca_ports(Page& page, const std::vector<api::Hca>& all) {
    const auto labels = [](const api::Hca& port) {
        return Labels{{"device", port.device}, {"port", std::to_string(port.port)}};
    };
    {
        Family up = page.gauge("hca_port_up", "Whether the port of the RDMA card is active");
        for (const api::Hca& port : all) up.add(port.up, labels(port));
    }
    {
        Family rate = page.gauge("hca_port_rate_bytes_per_second", "The port's negotiated rate");
        for (const api::Hca& port : all) rate.add(port.bytes_per_second, labels(port));
    }
    Family errors = page.counter("hca_port_errors_total", "Errors that the RDMA card counts");
    for (const api::Hca& port : all) {
        for (const auto& [kind, count] :
             std::map<std::string, std::uint64_t>(port.faults.begin(), port.faults.end())) {
            Labels all_labels = labels(port);
            all_labels.push_back({"kind", kind});
            errors.add(count, std::move(all_labels));
        }
    }
}

// ---- The daemon itself -------------------------------------------------------------------------

void daemon(Page& page, const json& counters) {
    const json& gaps = counters.at("gaps");
    page.counter("scheduling_gaps_total", "How often inquestd woke late")
        .add(number(gaps, "count"));
    page.counter("scheduling_gap_seconds_total", "By how much it woke late, in all")
        .add(number(gaps, "total_us") / us);
    page.gauge("scheduling_gap_seconds_max", "By how much it woke late at worst")
        .add(number(gaps, "longest_us") / us);
    page.gauge("events_unsaved", "Events that are not on the disk yet")
        .add(number(counters.at("events"), "unsaved"));
    page.counter("events_lost_total", "Events that were never written: the disk was full or hung")
        .add(number(counters.at("events"), "lost"));
    {
        Family refused =
            page.counter("datagrams_refused_total", "Datagrams that were not believed");
        for (const auto& [reason, count] : counters.at("refused").items())
            refused.add(count.get<double>(), {{"reason", reason}});
    }
    const json& bounds = counters.at("bounds_us");
    {
        Family trips = page.histogram("path_rtt_seconds", "Round trips of beats");
        for (const json& one : counters.at("round_trips"))
            trips.add_histogram(one.at("times"), bounds,
                                {{"peer", text(one, "peer")},
                                 {"path", text(one, "path")},
                                 {"kind", text(one, "kind")}});
    }
    const json& ledger = counters.at("ledger");
    if (ledger.is_null()) return;
    page.gauge("ledger_term", "Rises whenever another node is chosen to lead the ledger")
        .add(number(ledger, "term"));
    page.gauge("ledger_applied_index", "The last entry that this node has applied")
        .add(number(ledger, "applied"));
    page.histogram("ledger_write_seconds", "How long the disk took to make entries safe")
        .add_histogram(ledger.at("writes"), bounds);
}

}  // namespace

MetricFamily finding_metric(const api::Health& list) {
    MetricFamily family{
        "inquest_finding", "1 for each item of `inquest health`", MetricType::Gauge, {}};
    for (const auto* items : {&list.findings, &list.advice, &list.muted}) {
        for (const api::Item& item : *items) {
            ClientMetric& metric = family.metric.emplace_back();
            metric.label = labels_of(item);
            metric.label.push_back({"muted", item.mute ? "true" : "false"});
            metric.gauge.value = 1;
        }
    }
    return family;
}

std::vector<MetricFamily> metrics_of(const Picture& picture) {
    const api::Status& status = picture.status;
    const api::Paths& paths = picture.paths;
    const json counters = json::parse(picture.texts.counters);
    Page page;
    node(page, status, counters);
    peers(page, status);
    fences(page, status);
    guests(page, picture.vms);
    const std::vector<PeerPath> all = peer_paths(paths);
    path_states(page, all);
    path_quality(page, all, status);
    bus_links(page, all);
    local_halves(page, paths);
    path_warnings(page, paths);
    const Hardware hardware = hardware_of(paths);
    bonds(page, hardware.bonds);
    links(page, hardware.links);
    hca_ports(page, hardware.ports);
    {
        Family together = page.counter("lost_together_total", "How often both paths fell at once");
        for (const api::JointLoss& pair : paths.lost_together) {
            if (pair.paths.size() == 2)
                together.add(pair.together, {{"paths", pair.paths[0] + "," + pair.paths[1]}});
        }
    }
    daemon(page, counters);
    findings(page, picture.health, status.armed);
    return std::move(page.families);
}

}  // namespace inquest::web
