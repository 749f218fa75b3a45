#include "heartbeat/api/vms.hpp"

namespace inquest::api {

std::string label(const BriefVm& vm) {
    if (vm.guest_name.empty() || vm.guest_name == vm.name) return vm.name;
    return vm.name + " (" + vm.guest_name + ")";
}

const std::string& exact_name(const BriefVm& vm) {
    return vm.uncleaned_name.empty() ? vm.name : vm.uncleaned_name;
}

const Vm* find_vm(const Vms& vms, std::string_view name) {
    for (const Vm& vm : vms.vms) {
        if (exact_name(vm) == name) return &vm;
    }
    return nullptr;
}

const Room* find_room(const Vms& vms, std::string_view node) {
    for (const Room& room : vms.rooms) {
        if (room.node == node) return &room;
    }
    return nullptr;
}

void describe(Fields& field, BriefVm& vm) {
    field.with_original("name", vm.name, vm.uncleaned_name);
    field("owner", vm.owner);
    field("epoch", vm.epoch);
    field("state", vm.state);
    field("why", vm.why);
    field("down_ms", vm.down);
    field("seen_ms", vm.seen);
    field("guest_name", vm.guest_name);
    field("stops_with_cluster", vm.stops_with_cluster);
}

void describe(Fields& field, MoveFailure& move) {
    field("to", move.to);
    field("cause", move.cause);
    field("why", move.why);
}

void describe(Fields& field, PastMove& move) {
    field("cause", move.cause);
    field("from", move.from);
    field("to", move.to);
    field("time", move.time);
}

void describe(Fields& field, Service& service) {
    field("on_storage_loss", service.on_storage_loss);
    field("on_network_loss", service.on_network_loss);
    field("health", service.health);
    field("health_timeout_ms", service.health_timeout);
    field("after", service.after);
    field("after_delay_ms", service.after_delay);
    field("after_timeout_ms", service.after_timeout);
    field("prefer", service.prefer);
    field("failback", service.failback);
    field("placed_by_hand", service.placed_by_hand);
    field("spread", service.spread);
    field("together", service.together);
    field("automatic_moves", service.automatic_moves);
}

void describe(Fields& field, VmFinding& finding) {
    field("kind", finding.kind);
    field("node", finding.node);
    field("what", finding.what);
    field("remedy", finding.remedy);
    field("alert", finding.alert);
    field("subject", finding.subject);
}

void describe(Fields& field, VmRecord& record) {
    field("what", record.what);
    field("node", record.node);
    field("epoch", record.epoch);
    field("why", record.why);
    field("time", record.time);
    field("uses_restart", record.uses_restart);
}

void describe(Fields& field, Vm& vm) {
    field.with_original("name", vm.name, vm.uncleaned_name);
    field("uuid", vm.uuid);
    field("owner", vm.owner);
    field("epoch", vm.epoch);
    field("state", vm.state);
    field("why", vm.why);
    field("down_ms", vm.down);
    field("seen_ms", vm.seen);
    field("storage", vm.storage);
    field("storage_full", vm.storage_full);
    field("awaits_order", vm.awaits_order);
    field("has_ended", vm.has_ended);
    field("stops_with_cluster", vm.stops_with_cluster);
    field("reason", vm.reason);
    field("wanted", vm.wanted);
    field("home", vm.home);
    field("moving_to", vm.moving_to);
    field("co_owner", vm.co_owner);
    field("move_cancelled", vm.move_cancelled);
    field("failed_move", vm.failed_move);
    field("priority", vm.priority);
    field("group", vm.group);
    field("nodes", vm.nodes);
    field("on_isolation", vm.on_isolation);
    field("restarts", vm.restarts);
    field("window_ms", vm.window);
    field("probes", vm.probes);
    field("shutdown_timeout_ms", vm.shutdown_timeout);
    field("shutdown_time_ms", vm.shutdown_time);
    field("startup", vm.startup);
    field("on_shutdown", vm.on_shutdown);
    field("migration_timeout_ms", vm.migration_timeout);
    field("service", vm.service);
    field("overrides", vm.overrides);
    field("last_stop", vm.last_stop);
    field("memory_mib", vm.memory_mib);
    field("vcpus", vm.vcpus);
    field("domain", vm.domain);
    field("storages", vm.storages);
    field("findings", vm.findings);
    field("obstacles", vm.obstacles);
    field("unsound", vm.unsound);
    field("uncovered", vm.uncovered);
    field("failures", vm.failures);
    field("actions", vm.actions);
    field("guest_name", vm.guest_name);
    field("options", vm.options);
    field("fits", vm.fits);
}

void describe(Fields& field, HugePages& pages) {
    field("page_kib", pages.page_kib);
    field("free_mib", pages.free_mib);
}

void describe(Fields& field, MigrationGap& gap) {
    field("node", gap.node);
    field("why", gap.why);
}

void describe(Fields& field, Room& room) {
    field("node", room.node);
    field("role", room.role);
    field("ready", room.ready);
    field("trouble", room.trouble);
    field("trouble_code", room.error);
    field("obstacle", room.obstacle);
    field("enforces", room.enforces);
    field("memory_mib", room.memory_mib);
    field("memory_free_mib", room.memory_free_mib);
    field("vcpus", room.vcpus);
    field("memory_promised_mib", room.memory_promised_mib);
    field("memory_placeable_mib", room.memory_placeable_mib);
    field("unguarded_vms", room.unguarded_vms);
    field("huge_pages", room.huge_pages);
    field("no_migration_to", room.no_migration_to);
    field("stranded", room.stranded);
    field("lost_storages", room.lost_storages);
}

void describe(Fields& field, PendingNode& pending) {
    field("node", pending.node);
    field("reached", pending.reached);
}

void describe(Fields& field, FormerVm& vm) {
    field("name", vm.name);
    field("keeper", vm.keeper);
    field("pending", vm.pending);
}

void describe(Fields& field, Outage& outage) {
    field("fault", outage.fault);
    field("seconds", outage.seconds);
    field("why", outage.why);
    field("fenced_after_ms", outage.fenced_after);
    field("why_unfenced", outage.why_unfenced);
    field("condemned_after_ms", outage.condemned_after);
}

void describe(Fields& field, NodeForecast& forecast) {
    field("node", forecast.node);
    field("vms", forecast.vms);
    field("down", forecast.down);
    field("faults", forecast.faults);
    field("service_faults", forecast.service_faults);
    field("long_lease_vms", forecast.long_lease_vms);
}

void describe(Fields& field, Advice& advice) {
    field("change", advice.change);
    field("what", advice.what);
    field("nodes", advice.nodes);
    field("fault", advice.fault);
    field("seconds_before", advice.seconds_before);
    field("seconds_after", advice.seconds_after);
}

void describe(Fields& field, PlannedMove& move) {
    field("uuid", move.uuid);
    field("vm", move.vm);
    field("from", move.from);
    field("to", move.to);
    field("from_percent", move.from_percent);
    field("to_percent", move.to_percent);
}

void describe(Fields& field, Vms& vms) {
    field("node", vms.node);
    field("ledger", vms.ledger);
    field("armed", vms.armed);
    field("outage_bound_ms", vms.outage_bound);
    field("overcommit_percent", vms.overcommit_percent);
    field("has_recovery_policy", vms.has_recovery_policy);
    field("rooms", vms.rooms);
    field("unguarded", vms.unguarded);
    field("forecast", vms.forecast);
    field("advice", vms.advice);
    field("rebalance", vms.rebalance);
    field("vms", vms.vms);
}

}  // namespace inquest::api
