// What the deciding thread does for the guests of this node: the supervisor that feeds the
// watchdog, the guard that runs them, and the lease that both are told of.
#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/core/cluster/self_fencing_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/daemon/control/vm_replies.hpp"
#include "heartbeat/daemon/deciding.hpp"
#include "heartbeat/guests/asked_vms.hpp"
#include "heartbeat/service/clocks.hpp"
#include "vmguard/domain/back_end.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <sys/socket.h>
#include <unistd.h>

namespace inquest::daemon {

using namespace std::chrono_literals;
namespace asio = boost::asio;

void Deciding::wait_for_supervisor() {
    if (!supervisor_.is_there()) return;
    if (!supervisor_ready_)
        supervisor_ready_ =
            std::make_unique<asio::posix::stream_descriptor>(io_, ::dup(supervisor_.fd()));
    supervisor_ready_->async_wait(asio::posix::descriptor_base::wait_read,
                                  [this](boost::system::error_code error) {
                                      if (!error) hear_supervisor();
                                  });
}

/// The daemon stops listening to a dead supervisor, and dies a moment later.
void Deciding::hear_supervisor() {
    char byte = 0;
    if (::recv(supervisor_.fd(), &byte, sizeof byte, MSG_PEEK | MSG_DONTWAIT) == 0) return;
    watchdog_.hear_supervisor();
    wait_for_supervisor();
}

void Deciding::take_watchdog() {
    const auto opened = watchdog_.take_news();
    if (!opened) return;
    node_.step(read_clocks().now, *opened, actions_);
    vms_told();
}

void Deciding::leave_watchdog() {
    const AgreementRunner* runner = membership_->runner();
    const bool owns =
        runner != nullptr && !silent_ && owns_any(runner->agreement().state(), identity_.self);
    watchdog_.leave(may_own_more_ || (owns && guard_->has_guard()),
                    node_.lease().remaining(read_clocks().reading()));
}

/// A lease that has become shorter is in the file before any member hears of that. A condemned node
/// without guests gives its VMs up, which the next daemon may not know: that one inherits nothing.
void Deciding::hand_lease_on() {
    const AgreementRunner* runner = membership_ ? membership_->runner() : nullptr;
    const AgreedMember* self =
        runner == nullptr ? nullptr : runner->agreement().state().member(identity_.self);
    const bool gives_up =
        self != nullptr && self->condemnation && watchdog_.guests() != RunningVms::some;
    watchdog_.lease_file().write(gives_up ? LeaseEnd{}
                                          : node_.lease().ending(read_clocks().reading()));
}

/// What runs here, and what watches it, as far as it is known.
void Deciding::vms_told() {
    const bool is_enforced = watchdog_.lease_file().is_enforced();
    const bool may_own_one = may_own_more_ && watchdog_.guests() == RunningVms::none;
    const RunningVms guests = may_own_one ? RunningVms::unknown : watchdog_.guests();
    const bool needs_no_lease = !is_enforced || (vms_outlive_lease_ && guests == RunningVms::some);
    node_.step(read_clocks().now, RunningVmsUpdate{guests, needs_no_lease}, actions_);
    if (watchdog_.watchdog()) hand_lease_on();
    membership_->show_enforcement(is_enforced, config_.watchdog.has_value());
    membership_->show(watchdog_.watchdog(), guests);
    arm();
}

/// `inquest vm guard` of a running VM may have made this node its owner, although its own ledger
/// does not say so yet. The guard's offer tells whether an earlier daemon may have asked for that.
void Deciding::follow_adoptions() {
    const AgreementRunner* runner = membership_->runner();
    const bool may_own_more =
        has_earlier_offer_ == true || (runner != nullptr && runner->may_adopt());
    if (std::exchange(may_own_more_, may_own_more) != may_own_more) vms_told();
}

/// The file changes first, then the watchdog and the guard follow. The members hear of it last.
void Deciding::follow_arming() {
    const AgreementRunner* runner = membership_->runner();
    if (runner == nullptr || !runner->agreement().is_caught_up()) return;
    LeaseFile& file = watchdog_.lease_file();
    membership_->show_enforcement(file.is_enforced(), config_.watchdog.has_value());
    const bool shall =
        agreement::shall_enforce_lease(runner->agreement().state(), runner->oneself(), has_lease());
    // A guard of release 0.3 stops its VMs whatever it is told.
    const bool has_old_guard = guard_->presence() && guard_->guard_level() < 2;
    if (shall == file.is_enforced() || (!shall && has_old_guard)) return;
    file.set_enforced(shall);
    vms_told();
    guard_->agreed();
}

void Deciding::tell_findings(const AgreementRunner& runner, const Clocks& clocks) {
    for (const guests::FindingWatch::Change& change :
         findings_.follow(runner.agreement().state(), runner.vm_view(), clocks.now)) {
        const bool over = change.text.empty();
        report(
            {.kind = Transition::Kind::vm,
             .when = clocks.now,
             .observer = node_.roster().name(node_.roster().self()),
             .peer = change.node,
             .from = std::string(over ? change.kind : "none"),
             .to = std::string(over ? "none" : change.kind),
             .facts = guests::vm_fact(change.vm),
             .reason = over ? fmt::format("{}: the finding {} has cleared", change.vm, change.kind)
                            : change.text},
            clocks);
    }
}

/// A node whose guests' disks do not answer is degraded, whoever hears it well.
void Deciding::tell_storage(const Clocks& clocks) {
    const AgreementRunner* runner = membership_->runner();
    if (runner == nullptr || clocks.now < storage_due_) return;
    storage_due_ = clocks.now + 1s;
    tell_findings(*runner, clocks);
    const auto changes =
        storage_.follow(runner->agreement().state(), runner->vm_view(), clocks.now);
    for (const guests::StorageWatch::Change& change : changes) {
        const auto place = node_.roster().place(change.node);
        const Verdict heard = place ? node_.pronounced(*place) : Verdict::unknown;
        if (heard != Verdict::alive && heard != Verdict::degraded) continue;
        const bool over = change.error.empty();
        report({.kind = Transition::Kind::verdict,
                .when = clocks.now,
                .observer = node_.roster().name(node_.roster().self()),
                .peer = change.node,
                .path = "",
                .from = std::string(word(over ? Verdict::degraded : heard)),
                .to = std::string(word(over ? heard : Verdict::degraded)),
                .facts = over ? "storage=answers" : "storage=silent",
                .reason = over ? "VM storage is responding again" : change.error},
               clocks);
    }
}

std::unique_ptr<GuardClient> Deciding::begin_guarding(const std::filesystem::path& run) {
    return std::make_unique<GuardClient>(
        io_, run / "guard.sock", journal_,
        guests::ThisBoot{identity_.self, identity_.incarnation, identity_.boot_tag},
        config_.cluster.timing.lease,
        GuardClient::Callbacks{
            .agreed = [this]() -> const ClusterState* {
                if (!membership_->follows_ledger() || membership_->removed()) return nullptr;
                const agreement::Agreement& agreement = membership_->runner()->agreement();
                return agreement.is_caught_up() ? &agreement.state() : nullptr;
            },
            .lease = [this] { return lease_told(); },
            .bare_lease = [this] { return bare_lease(); },
            .failures_acked =
                [this] {
                    const AgreementRunner* runner = membership_->runner();
                    return runner == nullptr ? 0 : runner->failures_acked();
                },
            .said = [this](const auto& presence) { return guard_said(presence); },
            .examined = [this] { report_hypervisor(guard_->presence()); },
            .hosts = [this] { return membership_->runner()->agreement().vm_hosts(); },
            .proposed = [this](const auto& proposal) { membership_->propose(proposal); },
            .heard =
                [this] {
                    return membership_->runner()->vm_view().disk_report_for(identity_.self,
                                                                            read_clocks().now);
                },
            .vote_needed =
                [this] {
                    return membership_->runner()->vm_view().is_another_stopping(identity_.self,
                                                                                read_clocks().now);
                }});
}

/// Why this guard cannot be relied on; empty: it can.
std::string Deciding::guard_said(const std::optional<wire::GuardStatus>& presence) {
    const RunningVms before = watchdog_.guests();
    std::optional<std::string> problem;
    if (presence)
        problem = watchdog_.take_guard_report(presence->guests);
    else
        watchdog_.guard_left();
    const AgreementRunner* runner = membership_->runner();
    const bool outlive =
        presence && runner != nullptr &&
        guests::all_outlive_lease(runner->agreement().state(), *presence,
                                  {identity_.self, identity_.incarnation, identity_.boot_tag});
    if (presence) has_earlier_offer_ = has_earlier_offer_.value_or(true) && presence->has_offer;
    const bool is_news = watchdog_.guests() != before || outlive != vms_outlive_lease_;
    vms_outlive_lease_ = outlive;
    if (is_news) vms_told();
    report_hypervisor(problem ? std::nullopt : presence);
    return problem.value_or("");
}

void Deciding::report_hypervisor(const std::optional<wire::GuardStatus>& presence) {
    membership_->take({.presence = presence,
                       .fitness = guard_->newest_fitness(),
                       .guard_level = guard_->guard_level(),
                       .is_leased = !leaving_ && lease_told().left > Duration::zero()});
}

bool Deciding::has_lease() const {
    return node_.lease().remaining(read_clocks().reading()) > Duration::zero();
}

/// The right to run guests: a lease, others who know what this boot does without one, and disks
/// within reach. That it is condemned takes no time from it: it is heard, and acquitted, or its
/// lease runs out.
wire::LeaseUpdate Deciding::lease_told() const {
    wire::LeaseUpdate told = bare_lease();
    const AgreementRunner* runner = membership_->runner();
    const AgreedMember* self =
        runner == nullptr ? nullptr : runner->agreement().state().member(identity_.self);
    if (self == nullptr || runner->awaits_storage() ||
        !may_run_vms(*self, identity_.incarnation, watchdog_.watchdog()))
        told.left = {};
    return told;
}

/// The lease by the heartbeats alone, whatever the ledger says.
wire::LeaseUpdate Deciding::bare_lease() const {
    wire::LeaseUpdate told{.read = read_clocks().reading()};
    if (membership_->removed()) return told;
    told.left = std::min(node_.lease().remaining(told.read), wire::lease_left_max);
    told.is_enforced = watchdog_.lease_file().is_enforced();
    return told;
}

/// What it is to say should this daemon die: nothing for a node that was removed, or leaves.
void Deciding::tell_supervisor() {
    if (supervisor_.leave(silent_ ? std::nullopt : last_will_of(node_, config_, traffic_.keys())))
        return;
    journal_.log(
        Level::warning,
        "inquest-keeper did not accept an update: it would report stale state if inquestd crashed");
}

/// The answer comes in pieces: whoever asks does so again until it is whole.
std::string Deciding::find_domain(const std::string& name) {
    const auto refused = [](std::string why, std::string remedy) {
        return wire::to_text(wire::ErrorReply{
            {"this node's hypervisor is unreachable", std::move(why), std::move(remedy)},
            wire::Exit::failed});
    };
    if (!guard_->has_guard())
        return refused("inquest-guardd does not run", "systemctl start inquest-guardd");
    const std::string trouble = guard_->presence() ? guard_->presence()->error : "";
    if (trouble == wire::hook_unproven || trouble == domain::not_answered_yet)
        return domain_reply(nullptr);
    if (!trouble.empty()) return refused(trouble, "see `journalctl -u inquest-guardd`");
    // A guard of release 0.3 drops the connection when it is asked for a longer name.
    if (auto refusal = guests::name_refusal(name, guard_->guard_level() < 2 ? 2 : level_read))
        return wire::to_text(wire::ErrorReply{std::move(*refusal), wire::Exit::failed});
    return domain_reply(guard_->find(name));
}

/// Only the owner's guard asks for signs of life, so only its inquestd takes the word.
std::string Deciding::override_veto(const std::string& name, const std::string& person) {
    const auto refused = [&](std::string why, std::string remedy) {
        return wire::to_text(wire::ErrorReply{
            {name + " is not started", std::move(why), std::move(remedy)}, wire::Exit::failed});
    };
    const AgreementRunner* runner = membership_->runner();
    const ClusterState* state = runner == nullptr ? nullptr : &runner->agreement().state();
    const GuardedVm* vm = state == nullptr ? nullptr : state->vms.vm(std::string_view(name));
    if (vm == nullptr || !is_owned(*state, *vm))
        return refused("no node owns it", "see `inquest explain " + shell_word(name) + "`");
    if (vm->owner->member != identity_.self) {
        const AgreedMember* owner = state->member(vm->owner->member);
        const std::string node = owner == nullptr ? "another node" : owner->name;
        return refused(node + " owns it", "run the same command on " + node);
    }
    journal_.log(Level::warning, fmt::format("{} confirmed that {} runs nowhere else: signs of "
                                             "activity no longer block its start here",
                                             person, name));
    guard_->override_veto(vm->uuid, vm->epoch);
    guard_->agreed();
    return R"({"overridden":true})";
}

}  // namespace inquest::daemon
