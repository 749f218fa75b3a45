#include "vmguard/guard.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "vmguard/definition_files.hpp"
#include "vmguard/rules/hook_question.hpp"
#include "vmguard/rules/overflow.hpp"

#include <boost/asio/post.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace inquest::vmguard {
namespace {

using namespace std::chrono_literals;

constexpr Duration looked_at_least_each = 1s;
constexpr Duration report_interval = 1s;

}  // namespace

Guard::Guard(boost::asio::io_context& io, const Settings& settings, const DriverTraits& format,
             const MakeHypervisor& make_hypervisor, Log log)
    : io_(io),
      driver_(format),
      log_(std::move(log)),
      state_(settings.state),
      store_(settings.run),
      saving_(settings.run, "could not save its state", GuestStep::tried_once),
      screenshots_(settings.run, "could not take a screenshot", GuestStep::tried_once),
      disk_records_(settings.run, "cannot record a guest's open disks", GuestStep::retried),
      evictions_(settings.run, "could not evict the Ceph client of an ended guest",
                 GuestStep::self_healing),
      mapping_(settings.run, "inquest-guardd", "cannot map RBD images"),
      lanes_(io),
      writes_(settings.run, lanes_, disk_records_, log_),
      rbd_clients_(state_ / "rbd-clients", lanes_, saving_, evictions_, log_),
      reconciler_(format, store_.found(), std::chrono::seconds(settings.shutdown_seconds),
                  read_definitions(state_, log_), writes_.recorded_vms()),
      disk_reads_(io, lanes_, format, reconciler_),
      hypervisor_(make_hypervisor({
          .listed = [this](const Listing& listing) { receive_listing(listing); },
          .done = [this](const ActionResult& result) { receive_result(result); },
          .found = [this](const Candidate& candidate) { take(candidate); },
      })),
      daemon_(io, settings.run / "guard.sock",
              {.message = [this](const wire::GuardOrder& message) { receive(message); },
               .connected =
                   [this] {
                       reported_.reset();
                       reconciler_.repeat_preflight();
                       act_soon();
                   },
               .lost =
                   [this] {
                       reconciler_.lose_daemon();
                       hypervisor_->lose_daemon();
                       act_soon();
                   },
               .log = log_}),
      hook_(io, settings.run / "guard-hook.sock",
            [this](const HookRequest& question) {
                auto refusal = hypervisor_->answer(question, [this](const HookRequest& asked) {
                    return reconciler_.answer(asked, read_clocks());
                });
                if (refusal && !is_provisional(refusal->message))
                    log_(fmt::format("vm={} hook=refused why=\"{}\"", names_.of(question.uuid),
                                     refusal->message));
                return refusal;
            }),
      timer_(io) {
    hypervisor_->look();
    act_soon();
}

void Guard::shut_down(const MachineStop& stop) {
    hypervisor_->begin_shutdown();
    reconciler_.shut_down(read_clocks(), stop);
    act_soon();
}

void Guard::cancel_shutdown() {
    hypervisor_->cancel_shutdown();
    reconciler_.cancel_shutdown();
    act_soon();
}

/// A terminal may block, so `wall` runs in a lane.
void Guard::announce(const std::string& text) {
    log_(fmt::format("cluster=going-down why=\"{}\"", text));
    lanes_.take("wall", [text] {
        service::output_of({"wall"}, 2s, service::Errors::dropped,
                           "Inquest: " + text +
                               ".\nThe guarded guests that need it shut down now, "
                               "and start again once enough nodes are back.\n");
        return [] {};
    });
}

bool Guard::is_shutdown_done() const { return reconciler_.is_shutdown_done(read_clocks()); }

void Guard::leave() {
    reconciler_.lose_daemon();
    mark_idle();
}

void Guard::mark_idle() {
    if (reconciler_.is_idle())
        store_.mark_idle(true);
    else if (reconciler_.is_busy())
        store_.mark_idle(false);
}

void Guard::receive(const wire::GuardOrder& message) {
    if (const auto* desired = std::get_if<wire::DesiredState>(&message)) {
        if (admits_vms(*desired) && !store_.mark_idle(false))
            return log_("duty=ignored why=\"guard.idle cannot be removed\"");
        hypervisor_->update_from(*desired);
        names_.update_from(*desired);
        peers_.update_from(*desired);
        foreign_watchers_.update_from(*desired);
        reconciler_.receive(*desired, read_clocks());
    } else if (const auto* lease = std::get_if<wire::LeaseUpdate>(&message)) {
        reconciler_.receive(*lease, read_clocks());
    } else if (const auto* piece = std::get_if<wire::DefinitionPiece>(&message)) {
        reconciler_.receive(*piece, read_clocks());
    } else if (const auto* wanted = std::get_if<wire::VmLookupRequest>(&message)) {
        ask_for(*wanted);
    }
    act_soon();
}

void Guard::receive_listing(const Listing& listing) {
    if (listing.error != silence_)
        log_(!listing.error ? "hypervisor=answers"
                            : fmt::format("hypervisor=silent why=\"{}\"", listing.error->message));
    if (std::exchange(silence_, listing.error) != listing.error) reconciler_.repeat_preflight();
    reconciler_.receive_listing(listing, read_clocks());
    rbd_clients_.evict_ended(listing);
    if (!listing.error && rbd_clients_.has_inherited()) {
        if (const auto vms = reconciler_.to_examine())
            rbd_clients_.evict_inherited(*vms, *hypervisor_);
    }
    for (const ListedVm& vm : listing.vms) {
        if (!reconciler_.is_guarded(vm.uuid)) continue;
        rbd_clients_.learn(vm, *hypervisor_, listing.asked);
        writes_.update_from(vm, writes::LendLocks(driver_.may_lack_locks(vm.live)), listing.asked);
    }
    act_soon();
}

/// A shortage of this host is no failed start of the VM, and no reason to move it by a restart.
void Guard::receive_result(ActionResult result) {
    const auto watch = pending_actions_.extract({result.uuid, result.action});
    if (result.error && watch && watch.mapped().error()) {
        if (result.action == VmAction::start) result.error->kind = ActionError::Kind::unanswered;
        if (result.action == VmAction::move) result.error->cause = FailedMove::Cause::cancelled;
    }
    if (result.error)
        log_(fmt::format("vm={} action={} failed=\"{}\"", names_.of(result.uuid),
                         word(result.action), result.error->message));
    if (result.action == VmAction::move && result.error) peers_.repeat();
    reconciler_.done(result, read_clocks());
    hypervisor_->look();
    act_soon();
}

/// Each step repeats a write that has failed, since the hook judges by this file.
void Guard::write_claims(const std::optional<domain::Claims>& changed) {
    if (changed) unwritten_claims_ = changed;
    if (!unwritten_claims_) return;
    const auto error = store_.write(*unwritten_claims_);
    if (!error) unwritten_claims_.reset();
    if (error && changed) log_(fmt::format("claims=unwritten why=\"{}\"", error->message));
}

void Guard::act_soon() {
    if (std::exchange(acts_soon_, true)) return;
    boost::asio::post(io_, [this] { act(); });
}

void Guard::act() {
    acts_soon_ = false;
    const Instant now = read_clocks().now;
    if (now >= after(looked_at_, looked_at_least_each)) {
        looked_at_ = now;
        hypervisor_->look();
    }
    for (GuestStep* step : {&saving_, &screenshots_, &disk_records_, &evictions_})
        step->expire(now);
    test_peers();
    carry_out(reconciler_.step(read_clocks()));
    mark_idle();
    answer_inquiries();
    examine_images();
    report();
    const Instant next = std::min({reconciler_.next_step(), after(looked_at_, looked_at_least_each),
                                   after(reported_at_, report_interval)});
    timer_.expires_after(std::max(next - read_clocks().now, Duration::zero()));
    timer_.async_wait([this](boost::system::error_code error) {
        if (!error) act();
    });
}

void Guard::carry_out(const Tasks& tasks) {
    for (const std::string& line : tasks.lines) log_(line);
    if (!tasks.announcement.empty()) announce(tasks.announcement);
    if (!tasks.unguarded_stops.empty())
        hypervisor_->stop_unguarded(tasks.unguarded_stops, [this, guests = tasks.unguarded_stops] {
            reconciler_.stopped_unguarded(guests);
            act_soon();
        });
    if (tasks.needs_listing) hypervisor_->look();
    write_claims(tasks.claims);
    for (const ActionRequest& request : tasks.requests) {
        log_(fmt::format("vm={} action={}", names_.of(request.uuid), word(request.action)));
        pending_actions_.try_emplace({request.uuid, request.action});
        hypervisor_->carry_out(request);
    }
    for (const wire::DefinitionChunkRequest& wanted : tasks.piece_requests) daemon_.send(wanted);
    for (const Tasks::Probe& wanted : tasks.probes) probe(wanted);
    for (const auto& [uuid, definition] : tasks.image_checks) check_images(uuid, definition);
    for (const Tasks::HealthProbe& wanted : tasks.health_checks) check_health(wanted);
    for (const auto& [uuid, name] : tasks.screenshots) take_screenshot(uuid, name);
    for (const wire::DefinitionProposal& proposal : tasks.proposals) daemon_.send(proposal);
    if (tasks.examination) examine(*tasks.examination);
    if (tasks.preflight) report(*tasks.preflight);
    ask_storage(tasks);
    disk_reads_.carry_out(tasks, *hypervisor_);
    if (!tasks.records) return;
    const auto error = store_.write(*tasks.records);
    if (error) log_(fmt::format("notes=unwritten why=\"{}\"", error->message));
    reconciler_.records_written(error, read_clocks());
    act_soon();
}

void Guard::examine(const Tasks::Examination& examination) {
    hypervisor_->examine(
        examination.vms, [this, number = examination.number,
                          watch = service::ShortageWatch()](const PreflightResult& faults) {
            reconciler_.examined(number, watch.error() ? std::nullopt : faults, read_clocks());
            act_soon();
        });
}

/// Not while the hypervisor is silent: inquestd would take the old findings for fresh ones.
void Guard::report(wire::Preflight preflight) {
    if (silence_) return;
    preflight.faults.insert(preflight.faults.end(), image_faults_.begin(), image_faults_.end());
    bound_faults(preflight.faults);
    preflight.connections = connections_;
    daemon_.send(preflight);
}

/// Reports each change at once, and the whole status each second.
void Guard::report() {
    const Clocks now = read_clocks();
    wire::GuardStatus status = reconciler_.status(now);
    if (census_.is_due(status, now.now)) count_quorums(now.now);
    census_.complete(status, now.now);
    if (reported_ == status && now.now < after(reported_at_, report_interval)) return;
    daemon_.send(status);
    reported_ = std::move(status);
    reported_at_ = now.now;
}

}  // namespace inquest::vmguard
