// A reconciler with its surroundings, told in a few words: what inquestd says, what the hypervisor
// shows, and what came of each task.
#pragma once

#include "heartbeat/base/error.hpp"
#include "vmguard/libvirt/xml/format.hpp"
#include "vmguard/rules/guest_state.hpp"
#include "vmguard/rules/hook_question.hpp"
#include "vmguard/rules/reconciler.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace inquest::vmguard {

using namespace std::chrono_literals;

inline const VmUuid web = *parse_uuid("11111111-2222-3333-4444-000000000001");
inline const VmUuid mail = *parse_uuid("11111111-2222-3333-4444-000000000002");

inline std::string xml_of(const VmUuid& uuid) {
    return "<domain type='kvm'><name>web</name><uuid>" + uuid_text(uuid) +
           "</uuid><devices><disk type='block' device='disk'><driver name='qemu' cache='none'/>"
           "<source dev='/dev/san/web'/><target dev='vda'/></disk></devices></domain>";
}

/// A node whose hypervisor does at once what it is asked, unless a test says otherwise.
class GuardWorld {
 public:
    explicit GuardWorld(const VmRecords& before = {}) : reconciler(libvirt_xml(), before) {
        show();
    }

    Clocks now() const { return {at(clock), 1'790'000'000s + clock, clock}; }

    /// This node's goal for web; a lease of `lease` from now on.
    void say(wire::VmGoal goal, std::uint64_t epoch, Duration lease = 5s) {
        duty.lease = {now().reading(), lease};
        duty.vms = {{.uuid = web, .name = "web", .owner = "n2", .epoch = epoch, .goal = goal}};
        duty.vms[0].when_isolated = when_isolated;
        duty.vms[0].vetoes = vetoes;
        duty.vms[0].to_node = goal == wire::VmGoal::leave ? "n3" : "";
        duty.vms[0].move = move;
        if (goal == wire::VmGoal::leave) duty.vms[0].move.paths = {{"a", "192.0.2.3"}};
        duty.vms[0].sharing = sharing;
        if (adjust) adjust(duty.vms[0]);
        duty.vms[0].ownership_index = goal == wire::VmGoal::unowned ? 0 : epoch;
        duty.vms[0].digest = wire::definition_digest(xml, probes);
        reconciler.receive(duty, now());
    }

    /// What the hypervisor has of web; nothing: no such domain.
    void show() {
        clock += 1ms;
        Listing listing{.asked = now().now, .hook = hook};
        const std::string silent = run_state == ListedVm::RunState::io_error ? failed_disk : "";
        if (run_state)
            listing.vms.push_back({web, "web", *run_state, marked, false, handover, silent});
        if (run_state) listing.vms[0].end = end;
        if (run_state) listing.vms[0].is_storage_full = is_storage_full;
        if (run_state) listing.vms[0].migration = migration;
        if (run_state) listing.vms[0].has_saved_memory = end == ListedVm::End::saved;
        if (run_state) listing.vms[0].is_silent = is_silent;
        if (run_state) listing.vms[0].fault = fault;
        if (run_state) listing.vms[0].is_start_waiting = is_start_waiting;
        if (run_state) listing.vms[0].needs_co_owner = needs_co_owner;
        if (run_state) listing.vms[0].interrupted = interrupted;
        if (run_state == ListedVm::RunState::crashed)
            listing.vms[0].is_kept_for_backup = has_backup;
        reconciler.receive_listing(listing, now());
    }

    /// One step, and all that it asks for is done but what `holds` keeps back.
    Tasks step() {
        clock += 1ms;
        Tasks tasks = reconciler.step(now());
        if (tasks.records)
            reconciler.records_written(
                records_fail ? std::optional(Error{"no space left"}) : std::nullopt, now());
        for (const wire::DefinitionChunkRequest& wanted : tasks.piece_requests) {
            reconciler.receive(wire::DefinitionPiece{wanted.uuid, wanted.digest, probes,
                                                     static_cast<std::uint32_t>(xml.size()),
                                                     wanted.offset, xml.substr(wanted.offset)},
                               now());
        }
        for (const Tasks::Probe& probe : tasks.probes) reconciler.probed(probe.uuid, life, now());
        for (const auto& check : tasks.image_checks)
            reconciler.checked_images(check.first, blocklisted, now());
        for (const auto& check : tasks.write_checks) {
            ++write_checks;
            if (!write_check_hangs) reconciler.checked_writes(check.first, pending_writes, now());
        }
        for (const Tasks::HealthProbe& probe : tasks.health_checks) {
            checked = probe.check;
            drains += static_cast<int>(probe.may_drain);
            reconciler.checked_health(probe.uuid,
                                      probe.may_drain ? with_drain(health, drain) : health, now());
        }
        if (!tasks.screenshots.empty() && screenshot)
            reconciler.took_screenshot(web, *screenshot, now());
        if (tasks.examination && faults)
            reconciler.examined(tasks.examination->number,
                                wire::Preflight{.faults = *faults, .lock_waits = lock_waits},
                                now());
        if (tasks.preflight) preflight = *tasks.preflight;
        for (const ActionRequest& order : tasks.requests) {
            last = order;
            done.push_back(order.action);
            if (!holds) finish(order.action);
        }
        return tasks;
    }

    /// The hypervisor has done it, or `error` says why not.
    void finish(VmAction action, const std::optional<Error>& error = std::nullopt) {
        clock += 1ms;
        if (!error) {
            if (action == VmAction::start || action == VmAction::resume)
                run_state = ListedVm::RunState::running;
            if (action == VmAction::start && end == ListedVm::End::saved) end = {};
            if (action == VmAction::destroy) run_state = ListedVm::RunState::off;
            if (action == VmAction::pause) run_state = ListedVm::RunState::paused;
            if (action == VmAction::move) run_state = ListedVm::RunState::migrated;
            if (action == VmAction::mark || action == VmAction::start) marked = true;
            if (action == VmAction::unmark) marked = false;
        }
        reconciler.done(result_of({.action = action, .uuid = web}, error), now());
        if (!blind) show();
    }

    /// So many steps, 10 ms apart: more than anything here needs.
    void settle(int steps = 20) {
        for (int i = 0; i < steps; ++i) {
            clock += 10ms;
            show();
            step();
        }
    }

    /// Time passes, and inquestd repeats its DesiredState each second.
    void wait(Duration time) {
        for (const Duration until = clock + time; clock < until; settle(2)) {
            clock += 980ms;
            const wire::DesiredVm last_duty = duty.vms.at(0);
            say(last_duty.goal, last_duty.epoch, 1h);
        }
    }

    bool was(VmAction action) const { return std::count(done.begin(), done.end(), action) > 0; }

    wire::VmStatus seen() const {
        const wire::GuardStatus presence = reconciler.status(now());
        return presence.vms.empty() ? wire::VmStatus{} : presence.vms.front();
    }

    Reconciler reconciler;
    Duration clock = 100s;
    wire::DesiredState duty{.member = MemberId(1), .node = "n1", .incarnation = Incarnation(7)};
    wire::WhenIsolated when_isolated = wire::WhenIsolated::stop;
    wire::Vetoes vetoes = wire::Vetoes::enforced;
    std::string xml = xml_of(web);
    std::optional<MigrationProgress> migration;
    std::vector<std::string> probes;
    std::optional<SignOfLife> life;  ///< what answers at its addresses
    Blocklisted blocklisted = Blocklisted::no;
    std::optional<ListedVm::RunState> run_state;
    bool marked = true;
    bool is_silent = false;
    std::optional<Duration> drain = 10ms;
    int drains = 0;
    bool is_start_waiting = false;
    bool needs_co_owner = false;
    bool interrupted = false;
    bool has_backup = false;  ///< `crashed` then means that the guest has powered off
    wire::Sharing sharing = wire::Sharing::none;
    ListedVm::Fault fault = ListedVm::Fault::none;
    HealthCheck checked;  ///< last
    HealthResult health;
    std::optional<std::string> screenshot = "/web.ppm";  ///< nothing: it hangs
    HookState hook;
    std::optional<Handover> handover;
    ListedVm::End end = ListedVm::End::unknown;
    wire::MoveParameters move;
    std::function<void(wire::DesiredVm&)> adjust;
    /// What an examination finds; nothing: it hangs.
    std::optional<std::vector<wire::VmFault>> faults = std::vector<wire::VmFault>();
    std::vector<wire::LockWait> lock_waits;
    wire::Preflight preflight;
    std::optional<domain::PendingWrite> pending_writes;  ///< what a check finds
    std::string failed_disk = "vda";
    bool is_storage_full = false;
    bool write_check_hangs = false;
    int write_checks = 0;
    bool records_fail = false;
    bool holds = false;  ///< the hypervisor takes its time
    bool blind = false;  ///< it lists nothing of what it has done
    ActionRequest last;
    std::vector<VmAction> done;
};

}  // namespace inquest::vmguard
