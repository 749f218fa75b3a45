#include "heartbeat/api/status.hpp"

namespace inquest::api {

bool is_heard(const Peer& peer) {
    return peer.verdict == Verdict::alive || peer.verdict == Verdict::degraded;
}

bool is_up(const Peer& peer) { return is_heard(peer) || peer.verdict == Verdict::partitioned; }

const Peer* find_peer(const Status& status, std::string_view name) {
    for (const Peer& peer : status.peers) {
        if (peer.name == name) return &peer;
    }
    return nullptr;
}

const BriefVm* find_vm(const Status& status, std::string_view name) {
    for (const BriefVm& vm : status.vms) {
        if (exact_name(vm) == name) return &vm;
    }
    return nullptr;
}

void describe(Fields& field, CondemnedState& condemned) {
    field("entry", condemned.entry);
    field("incarnation", condemned.incarnation);
    field("time", condemned.time);
    field("cause", condemned.cause);
    field("silence_ms", condemned.silence);
    field("witnesses", condemned.witnesses);
    field("attempts", condemned.attempts);
    field("held", condemned.held);
    field("fencing", condemned.fencing);
    field("receipt", condemned.receipt);
    field("person", condemned.person);
    field("wished_by", condemned.wished_by);
    field("switched_by", condemned.switched_by);
    field("is_fencing", condemned.is_fencing);
    field("stays_off", condemned.stays_off);
}

void describe(Fields& field, PowerOnState& power) {
    field("entry", power.entry);
    field("stage", power.stage);
    field("person", power.person);
    field("why", power.why);
}

void describe(Fields& field, Terms& terms) {
    field("watchdog", terms.watchdog);
    field("trusted", terms.trusted);
    field("reset_within_ms", terms.reset_within);
    field("lease_ms", terms.lease);
}

void describe(Fields& field, PeerPath& path) {
    field("name", path.name);
    field("kind", path.kind);
    field("state", path.state);
    field("reason", path.reason);
    field("age_ms", path.age);
    field("rtt_us", path.rtt);
    field("loss", path.loss);
}

void describe(Fields& field, Peer& peer) {
    field("name", peer.name);
    field("role", peer.role);
    field("version", peer.version);
    field("standing", peer.standing);
    field("maintenance", peer.maintenance);
    field("terms", peer.terms);
    field("condemned", peer.condemned);
    field("pending_fence", peer.pending_fence);
    field("power_on", peer.power_on);
    field("self_fence_left_ms", peer.self_fence_left);
    field("safe_at", peer.safe_at);
    field("votes", peer.votes);
    field("verdict", peer.verdict);
    field("since", peer.since);
    field("reason", peer.reason);
    field("incarnation", peer.incarnation);
    field("session", peer.session);
    field("state_disk", peer.state_disk);
    field("relayed", peer.relayed);
    field("config_differs", peer.config_differs);
    field("margin_ms", peer.margin);
    field("paths", peer.paths);
    field("has_duplicate", peer.has_duplicate);
}

void describe(Fields& field, QuorumRecovery& recovery) {
    field("generation", recovery.generation);
    field("time", recovery.time);
    field("survivor", recovery.survivor);
    field("person", recovery.person);
    field("left_out", recovery.left_out);
    field("wait_ms", recovery.wait);
}

void describe(Fields& field, LeaseGrant& grant) {
    field("voter", grant.voter);
    field("age_ms", grant.age);
}

void describe(Fields& field, LeaseState& lease) {
    field("length_ms", lease.length);
    field("needed", lease.needed);
    field("grants", lease.grants);
}

void describe(Fields& field, WatchdogState& watchdog) {
    field("open", watchdog.open);
    field("device", watchdog.device);
    field("fed", watchdog.fed);
    field("starved_for_ms", watchdog.starved_for);
    field("reset_within_ms", watchdog.reset_within);
    field("trouble", watchdog.trouble);
    field("feed_error", watchdog.feed_error);
    field("enforces_lease", watchdog.enforces_lease);
    field("holder_error", watchdog.holder_error);
}

void describe(Fields& field, SharedPath& shared) {
    field("name", shared.name);
    field("what", shared.what);
    field("remedy", shared.remedy);
}

void describe(Fields& field, FenceProbe& probe) {
    field("node", probe.node);
    field("device", probe.device);
    field("from", probe.from);
    field("ready", probe.ready);
    field("why", probe.why);
    field("age_ms", probe.age);
    field("since", probe.since);
    field("outdated", probe.outdated);
    field("slow", probe.slow);
    field("power", probe.power);
}

void describe(Fields& field, Fenceable& fenceable) {
    field("node", fenceable.node);
    field("state", fenceable.state);
}

void describe(Fields& field, ContradictedDevice& device) {
    field("node", device.node);
    field("device", device.device);
    field("evidence", device.evidence);
    field("repaired", device.repaired);
    field("what", device.what);
    field("remedy", device.remedy);
}

void describe(Fields& field, CutOffMachine& machine) {
    field("node", machine.node);
    field("what", machine.what);
    field("remedy", machine.remedy);
}

void describe(Fields& field, Warning& warning) {
    field("what", warning.what);
    field("remedy", warning.remedy);
}

void describe(Fields& field, MatrixRow& row) {
    field("peer", row.peer);
    field("age_ms", row.age);
    field("relayed", row.relayed);
    field("cells", row.cells);
    field("reasons", row.reasons);
}

void describe(Fields& field, MatrixView& view) {
    field("observer", view.observer);
    field("current", view.current);
    field("stalled", view.stalled);
    field("relayed", view.relayed);
    field("via", view.via);
    field("age_ms", view.age);
    field("rows", view.rows);
}

void describe(Fields& field, MatrixFault& fault) {
    field("path", fault.path);
    field("node", fault.node);
    field("what", fault.what);
}

void describe(Fields& field, PathMatrix& matrix) {
    field("members", matrix.members);
    field("paths", matrix.paths);
    field("faults", matrix.faults);
    field("views", matrix.views);
    field("path_faults", matrix.path_faults);
}

void describe(Fields& field, Status& status) {
    field("time", status.time);
    field("version", status.version);
    field("level", status.level);
    field("cluster", status.cluster);
    field("node", status.node);
    field("incarnation", status.incarnation);
    field("session", status.session);
    field("quorate", status.quorate);
    field("votes_together", status.votes_together);
    field("votes_needed", status.votes_needed);
    field("voters", status.voters);
    field("coordinator", status.coordinator);
    field("armed", status.armed);
    field("maintenance", status.maintenance);
    field("condemned", status.condemned);
    field("pending_fence", status.pending_fence);
    field("ledger", status.ledger);
    field("removed", status.removed);
    field("recovered", status.recovered);
    field("trouble", status.trouble);
    field("state_disk", status.state_disk);
    field("isolated", status.isolated);
    field("cannot_testify", status.cannot_testify);
    field("lease_remaining_ms", status.lease_remaining);
    field("lease", status.lease);
    field("guests", status.guests);
    field("watchdog", status.watchdog);
    field("terms", status.terms);
    field("peers", status.peers);
    field("flapping", status.flapping);
    field("shared_paths", status.shared_paths);
    field("path_warnings", status.path_warnings);
    field("fence", status.fence);
    field("fenceable", status.fenceable);
    field("contradicted", status.contradicted);
    field("removed_machines", status.removed_machines);
    field("fence_warnings", status.fence_warnings);
    field("token_holds_key", status.token_holds_key);
    field("key_waits", status.key_waits);
    field("matrix", status.matrix);
    field("vms", status.vms);
    field.if_present("machine_faults", status.machine_faults);
}

}  // namespace inquest::api
