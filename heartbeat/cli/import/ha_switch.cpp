#include "heartbeat/cli/import/ha_switch.hpp"

#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/client/waiting.hpp"
#include "heartbeat/cli/import/ha_host.hpp"
#include "heartbeat/cli/import/inquest_side.hpp"
#include "heartbeat/cli/import/plan/ha_plan.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "vmguard/proxmox/config/assessment.hpp"
#include "vmguard/proxmox/config/protection.hpp"

#include <algorithm>
#include <csignal>

namespace inquest::cli::importing {
namespace {

using Items = std::vector<Item*>;
using Step = Record::Step;

/// Time for the cluster to commit a start. It then starts the VM without this command.
constexpr const char* start_awaited = "15s";
constexpr const char* objections_awaited = "5s";

void block(Item& item, std::string why) {
    item.action = Action::blocked;
    item.why = std::move(why);
}

void finish(Item& item, Manager manager) {
    item.action = Action::done;
    item.manager = manager;
    item.why.clear();
}

Words resources_of(const Items& items) {
    Words names;
    for (const Item* item : items) names.push_back(item->resource);
    return names;
}

Done as_done(const tl::expected<void, Failure>& result) {
    if (result) return {};
    return tl::unexpected(result.error().why);
}

class Switch {
 public:
    Switch(const Command& command, Situation& now) : command_(command), ha_(now.ha) {}

    /// All VMs are guarded before any is started, since a start may take long.
    void take_over(const Items& items) {
        Items released, guarded;
        for (Item* item : items) {
            if (item->action == Action::give_back)
                abandon(*item, item->why);
            else if (item->manager == Manager::inquest)
                guarded.push_back(item);
            else if (const Done asked = ask_release(*item); asked)
                released.push_back(item);
            else
                abandon(*item, asked.error());
        }
        const Done awaited = await_release(released);
        for (Item* item : released) {
            if (!awaited)
                abandon(*item, awaited.error());
            else if (guard(*item))
                guarded.push_back(item);
        }
        for (Item* item : guarded) {
            finish(*item, Manager::inquest);
            if (const Done done = complete(*item); !done) block(*item, done.error());
        }
    }

    /// All VMs are unguarded first, so that one wait for the other nodes serves them all.
    void give_back(const Items& items) {
        Items unguarded;
        for (Item* item : items) {
            if (const Done done = unguard(*item); done)
                unguarded.push_back(item);
            else
                block(*item, done.error());
        }
        await_crm(hand_over_when_startable(std::move(unguarded)));
    }

 private:
    Done run(const Words& words) const {
        return as_done(run_program(words, command_.life.timeout));
    }

    /// Renews the identity too: once the guard's keys are gone, an edited uuid means another VM.
    Done save(const std::string& id, Record record) {
        record.identity = proxmox::identity_of(ha_.survey.guest(id).settings);
        const Done written = write_record(id, record);
        if (written) ha_.records[id] = record;
        return written;
    }

    Done ask_release(Item& item) {
        if (item.manager == Manager::nobody) {
            Record record = *ha_.record(item.vm);
            record.step = Step::importing;
            return save(item.vm, record);
        }
        // With many VMs the plan is a minute old by now.
        if (const Done read = refresh_resources(ha_); !read) return read;
        if (!ha_.manages(item.vm))
            return tl::unexpected<std::string>("its resource was changed meanwhile");
        if (const std::string why = service_obstacle(ha_, item); !why.empty())
            return tl::unexpected(why);
        const Record record{Step::importing, ha_.requested_state(item.vm)};
        if (const Done saved = save(item.vm, record); !saved) return saved;
        item.manager = Manager::nobody;
        return run({"ha-manager", "set", item.resource, "--state", "ignored"});
    }

    /// Takes the items out whose resources somebody has set to another state meanwhile.
    Done await_release(Items& items) {
        ReleaseWatch watch(items.size());
        for (Waiting waiting(command_.life.timeout);;) {
            const Done read = refresh_resources(ha_);
            std::erase_if(items, [&](Item* item) {
                if (!read || !ha_.manages(item->vm)) return false;
                abandon(*item, "ha-manager was asked to manage it again meanwhile");
                return true;
            });
            if (items.empty()) return {};
            const auto blocker = read ? watch.blocker(sample_release(ha_, resources_of(items)))
                                      : std::optional(read.error());
            if (!blocker) return {};
            if (!waiting.goes_on(*blocker))
                return tl::unexpected("the switch has waited " + command_.life.timeout + " for " +
                                      *blocker);
        }
    }

    /// inquestd keeps the guard's answer about a VM for a second, so it may predate the release.
    void await_current_objections(const std::string& id) const {
        Waiting waiting(objections_awaited);
        while (std::ranges::count(guard_objections(command_, id),
                                  proxmox::ha_conflict(ha_.survey, id).line()) > 0) {
            if (!waiting.goes_on("inquest-guardd to see that " + id + " is released")) return;
        }
    }

    bool guard(Item& item) {
        await_current_objections(item.vm);
        const auto guarded = run_vm_command(command_, "guard", item.vm, item.options);
        if (guarded) return true;
        if (guarded.error().may_take_effect)
            block(item, guarded.error().why);
        else
            abandon(item, guarded.error().why);
        return false;
    }

    /// The steps after the VM is guarded.
    Done complete(Item& item) {
        Record record = *ha_.record(item.vm);
        if (record.step != Step::importing) return {};
        const InquestCluster inquest = read_inquest(command_);
        if (!inquest.view.is_known) return tl::unexpected(inquest.obstacles.front());
        const InquestView::Vm* guarded = inquest.view.vm(item.vm);
        if (guarded == nullptr) return tl::unexpected<std::string>("it was unguarded meanwhile");
        if (needs_start(record, *guarded)) {
            if (const Done started = start(item); !started) return started;
        }
        record.step = Step::imported;
        return save(item.vm, record);
    }

    Done start(Item& item) const {
        say("starting " + item.vm + ", which has stopped during the switch\n");
        Command briefly = command_;
        briefly.life.timeout = start_awaited;
        const auto started = run_vm_command(briefly, "start", item.vm);
        if (started) return {};
        const InquestView inquest = read_inquest(command_).view;
        if (inquest.vm(item.vm) == nullptr || !inquest.vm(item.vm)->is_wanted)
            return as_done(started);
        item.notes.push_back("it does not run yet; see `inquest explain " + shell_name(item.vm) +
                             "`");
        return {};
    }

    /// Leaves a VM that was not guarded with ha-manager.
    void abandon(Item& item, const std::string& why) {
        const Done back = item.manager == Manager::nobody ? hand_over(item) : Done();
        block(item, back ? why : why + "; it is not given back: " + back.error());
    }

    Done unguard(Item& item) {
        const InquestCluster inquest = read_inquest(command_);
        if (!inquest.view.is_known) return tl::unexpected(inquest.obstacles.front());
        const InquestView::Vm* guarded = inquest.view.vm(item.vm);
        if (guarded == nullptr) return {};
        Record record = *ha_.record(item.vm);
        record.state = state_for_return(record, guarded, guest_runs(item.vm));
        record.step = Step::returning;
        if (const Done saved = save(item.vm, record); !saved) return saved;
        const auto done = run_vm_command(command_, "unguard", item.vm);
        if (done || done.error().may_take_effect)
            item.manager = item.manager == Manager::both ? Manager::other : Manager::nobody;
        return as_done(done);
    }

    /// Asks for the VMs in turn, so that a locked one holds up no other. Returns those handed over.
    Items hand_over_when_startable(Items pending) {
        Items returned;
        for (Waiting waiting(command_.life.timeout);;) {
            Items refused;
            for (Item* item : pending) {
                if (refuses_start(ha_, item->vm)) {
                    refused.push_back(item);
                } else if (const Done done = hand_over(*item); done) {
                    returned.push_back(item);
                    waiting.renew();
                } else {
                    block(*item, done.error());
                }
            }
            pending = std::move(refused);
            if (pending.empty() || !waiting.goes_on("inquest-guardd to allow starts of " +
                                                    listing(resources_of(pending)) + " again"))
                break;
        }
        for (Item* item : pending)
            block(*item,
                  "the guard still refuses its starts; wait for any task that locks it, or see "
                  "`journalctl -u inquest-guardd`");
        return returned;
    }

    /// The only way by which ha-manager gets a VM. It asks both managers again first.
    Done hand_over(Item& item) {
        const InquestCluster inquest = read_inquest(command_);
        const auto now = read_ha_cluster();
        if (!now) return tl::unexpected(now.error());
        item.manager = manager_of(*now, inquest.view, item.vm);
        if (const std::string why = return_obstacle(*now, inquest.view, item); !why.empty())
            return tl::unexpected(why);
        const Record& record = *ha_.record(item.vm);
        if (item.manager != Manager::other) {
            const Done set =
                run({"ha-manager", now->resource(item.vm) == nullptr ? "add" : "set", item.resource,
                     "--state", state_for_return(record, nullptr, guest_runs(item.vm))});
            if (!set) return set;
            item.manager = Manager::other;
        }
        return remove_record(item.vm);
    }

    void await_crm(const Items& items) {
        Waiting waiting(command_.life.timeout);
        for (Item* item : items) {
            finish(*item, Manager::other);
            while (!refresh_resources(ha_) || !ha_.status.services.contains(item->resource)) {
                if (waiting.goes_on("pve-ha-crm to take " + item->resource)) continue;
                block(*item, "pve-ha-crm has not taken it up yet; see `ha-manager status`");
                break;
            }
        }
    }

    const Command& command_;
    HaCluster& ha_;
};

Items work_of(Plan& plan, const std::string& node) {
    Items items;
    for (Item& item : plan.items) {
        if (item.has_work() && item.node == node) items.push_back(&item);
    }
    return items;
}

}  // namespace

tl::expected<Situation, std::string> read_situation(const Command& command) {
    InquestCluster inquest = read_inquest(command);
    auto ha = read_ha_cluster();
    if (!ha) return tl::unexpected(ha.error());
    // So the plan can be read before `inquest setup` has run.
    if (!inquest.view.is_known) {
        for (const auto& [node, keys] : ha->survey.nodes) inquest.view.hosts[lower_case(node)];
    }
    Plan plan = (command.importing.undo ? plan_undo : plan_import)(*ha, inquest.view);
    plan.obstacles.insert(plan.obstacles.end(), inquest.obstacles.begin(), inquest.obstacles.end());
    return Situation{std::move(*ha), std::move(inquest.view), std::move(plan)};
}

void check_here(const Command& command, Situation& situation) {
    for (Item* item : work_of(situation.plan, situation.ha.survey.self)) {
        if (command.importing.undo) {
            if (!lrm_runs())
                block(*item, "pve-ha-lrm does not run on " + item->node + "; start it there");
        } else if (item->manager == Manager::other) {
            Words objections = guard_objections(command, item->vm);
            std::erase(objections, proxmox::ha_conflict(situation.ha.survey, item->vm).line());
            if (!objections.empty()) block(*item, join(objections, "; "));
        }
    }
}

void switch_here(const Command& command, const std::string& self, Plan& plan) {
    Items items = work_of(plan, self);
    const auto lock = lock_switching(command);
    auto now = lock ? read_situation(command) : tl::unexpected(lock.error());
    if (!now || !now->plan.obstacles.empty()) {
        for (Item* item : items) block(*item, now ? now->plan.obstacles.front() : now.error());
        return;
    }
    // Another run may have held the lock.
    for (Item* item : items) {
        const auto fresh = std::ranges::find(now->plan.items, item->resource, &Item::resource);
        if (fresh != now->plan.items.end())
            *item = *fresh;
        else if (command.importing.undo)
            finish(*item, manager_of(now->ha, now->inquest, item->vm));
        else
            block(*item, "its resource was removed meanwhile");
        if (item->has_work() && item->node != self) block(*item, "it has moved meanwhile");
    }
    std::erase_if(items, [](const Item* item) { return !item->has_work(); });
    // A lost terminal or ssh connection must not end a switch half way.
    std::signal(SIGHUP, SIG_IGN);
    std::signal(SIGPIPE, SIG_IGN);
    if (!items.empty()) say(self + ": switching " + listing(resources_of(items)) + "\n");
    if (command.importing.undo) return Switch(command, *now).give_back(items);
    Switch(command, *now).take_over(items);
}

}  // namespace inquest::cli::importing
