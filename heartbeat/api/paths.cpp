#include "heartbeat/api/paths.hpp"

namespace inquest::api {

const Path* find_path(const Paths& paths, std::string_view name) {
    for (const Path& path : paths.paths) {
        if (path.name == name) return &path;
    }
    return nullptr;
}

void describe(Fields& field, PathWarning& warning) {
    field("cause", warning.cause);
    field("paths", warning.paths);
    field("peers", warning.peers);
    field("port", warning.port);
    field("since", warning.since);
    field("what", warning.what);
    field("remedy", warning.remedy);
}

void describe(Fields& field, Flap& flap) {
    field("what", flap.what);
    field("peer", flap.peer);
    field("path", flap.path);
    field("up", flap.up);
    field("changes", flap.changes);
    field("held", flap.held);
    field("left_ms", flap.left);
}

void describe(Fields& field, JointLoss& loss) {
    field("paths", loss.paths);
    field("together", loss.together);
    field("times", loss.times);
}

void describe(Fields& field, BondLeg& leg) {
    field("name", leg.name);
    field("in_use", leg.in_use);
    field("good", leg.good);
    field("reason", leg.reason);
    field("since", leg.since);
    field("age_ms", leg.age);
}

void describe(Fields& field, BondTrouble& trouble) {
    field("code", trouble.code);
    field("what", trouble.what);
    field("remedy", trouble.remedy);
}

void describe(Fields& field, Bond& bond) {
    field("name", bond.name);
    field("mode", bond.mode);
    field("miimon_ms", bond.miimon);
    field("legs", bond.legs);
    field.if_present("trouble", bond.trouble);
}

void describe(Fields& field, Hca& hca) {
    field("device", hca.device);
    field("port", hca.port);
    field("up", hca.up);
    field("state", hca.state);
    field("physical", hca.physical);
    field("layer", hca.layer);
    field("rate", hca.rate);
    field("lid", hca.lid);
    field("gid_types", hca.gid_types);
    field("partitions", hca.partitions);
    field("interface", hca.interface);
    field("faults", hca.faults);
    field("bytes_per_second", hca.bytes_per_second);
}

void describe(Fields& field, Link& link) {
    field("name", link.name);
    field("kind", link.kind);
    field("carrier", link.carrier);
    field("state", link.state);
    field("mtu", link.mtu);
    field("received_wrong", link.received_wrong);
    field("received_dropped", link.received_dropped);
    field("sent_wrong", link.sent_wrong);
    field("sent_dropped", link.sent_dropped);
}

void describe(Fields& field, LocalEnd& local) {
    field("address", local.address);
    field("interface", local.interface);
    field("routed", local.routed);
    field("port", local.port);
    field("good", local.good);
    field("reason", local.reason);
    field("bond", local.bond);
    field("hca", local.hca);
    field("links", local.links);
}

void describe(Fields& field, PathQuality& quality) {
    field("loss_p50", quality.loss_p50);
    field("loss_p99", quality.loss_p99);
    field("rtt_p50_us", quality.rtt_p50);
    field("rtt_p99_us", quality.rtt_p99);
    field("jitter_p50_us", quality.jitter_p50);
    field("jitter_p99_us", quality.jitter_p99);
}

void describe(Fields& field, BusLink& bus) {
    field("up", bus.up);
    field("latency_us", bus.latency);
    field("mtu", bus.mtu);
    field("downs", bus.downs);
}

void describe(Fields& field, Route& route) {
    field("by", route.by);
    field("router", route.router);
    field("answered", route.answered);
    field("fault", route.fault);
}

void describe(Fields& field, PathPeer& peer) {
    field("name", peer.name);
    field("state", peer.state);
    field("reason", peer.reason);
    field("age_ms", peer.age);
    field("rtt_us", peer.rtt);
    field("loss", peer.loss);
    field("address", peer.address);
    field("since", peer.since);
    field("flaps", peer.flaps);
    field("beats_received", peer.beats_received);
    field("beats_lost", peer.beats_lost);
    field("quality", peer.quality);
    field("bus", peer.bus);
    field("way", peer.way);
    field("detour", peer.detour);
    field("detour_in_vain", peer.is_detour_in_vain);
}

void describe(Fields& field, Path& path) {
    field("name", path.name);
    field("kind", path.kind);
    field("fate", path.fate);
    field("off", path.off);
    field("local", path.local);
    field("peers", path.peers);
}

void describe(Fields& field, Paths& paths) {
    field("node", paths.node);
    field("paths", paths.paths);
    field("warnings", paths.warnings);
    field("flapping", paths.flapping);
    field("lost_together", paths.lost_together);
}

}  // namespace inquest::api
