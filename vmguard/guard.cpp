#include "vmguard/guard.hpp"

#include "heartbeat/service/clocks.hpp"
#include "vmguard/definition_files.hpp"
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
constexpr Duration told_at_least_each = 1s;

}  // namespace

Guard::Guard(boost::asio::io_context& io, const Settings& settings, const Format& format,
             const MakeHypervisor& make_hypervisor, Log log)
    : io_(io),
      format_(format),
      log_(std::move(log)),
      state_(settings.state),
      notebook_(settings.run),
      lanes_(io),
      writes_(settings.run, lanes_, log_),
      reconciler_(format, notebook_.found(), std::chrono::seconds(settings.shutdown_seconds),
                  read_definitions(state_, log_), writes_.recorded_vms()),
      hypervisor_(make_hypervisor({
          .listed = [this](const Listing& listing) { see(listing); },
          .done =
              [this](const Outcome& outcome) {
                  if (!outcome.trouble.empty())
                      log_(fmt::format("vm={} action={} failed=\"{}\"", uuid_text(outcome.uuid),
                                       word(outcome.action), outcome.trouble));
                  if (outcome.action == VmAction::move && !outcome.trouble.empty()) peers_.repeat();
                  reconciler_.done(outcome, read_clocks());
                  hypervisor_->look();
                  act_soon();
              },
          .found = [this](const Candidate& candidate) { take(candidate); },
      })),
      line_(io, settings.run / "guard.sock",
            {.order = [this](const wire::GuardOrder& order) { hear(order); },
             .connected =
                 [this] {
                     told_.reset();
                     reconciler_.repeat_fitness();
                     act_soon();
                 },
             .lost =
                 [this] {
                     reconciler_.lose_daemon();
                     act_soon();
                 },
             .log = log_}),
      hook_(
          io, settings.run / "guard-hook.sock",
          [this](const HookQuestion& question) {
              const std::string why =
                  hypervisor_->answer(question, [this](const HookQuestion& asked) {
                      return reconciler_.answer(asked, read_clocks());
                  });
              if (!why.empty())
                  log_(fmt::format("vm={} hook=refused why=\"{}\"", uuid_text(question.uuid), why));
              return why;
          }),
      timer_(io) {
    hypervisor_->look();
    act_soon();
}

void Guard::shut_down() {
    reconciler_.shut_down(read_clocks());
    act_soon();
}

bool Guard::has_handed_over() const { return reconciler_.has_handed_over(read_clocks()); }

void Guard::leave() {
    reconciler_.lose_daemon();
    mark_idle();
}

void Guard::mark_idle() {
    if (reconciler_.is_idle())
        notebook_.mark_idle(true);
    else if (reconciler_.is_busy())
        notebook_.mark_idle(false);
}

void Guard::hear(const wire::GuardOrder& order) {
    if (const auto* duty = std::get_if<wire::DesiredState>(&order)) {
        if (admits_vms(*duty) && !notebook_.mark_idle(false))
            return log_("duty=ignored why=\"guard.idle cannot be removed\"");
        hypervisor_->follow(*duty);
        peers_.follow(*duty);
        reconciler_.hear(*duty, read_clocks());
    } else if (const auto* lease = std::get_if<wire::LeaseUpdate>(&order)) {
        reconciler_.hear(*lease, read_clocks());
    } else if (const auto* piece = std::get_if<wire::DefinitionPiece>(&order)) {
        reconciler_.hear(*piece, read_clocks());
    } else if (const auto* wanted = std::get_if<wire::CandidateRequest>(&order)) {
        ask_for(*wanted);
    }
    act_soon();
}

void Guard::see(const Listing& listing) {
    if (listing.trouble != silence_)
        log_(listing.trouble.empty()
                 ? "hypervisor=answers"
                 : fmt::format("hypervisor=silent why=\"{}\"", listing.trouble));
    if (std::exchange(silence_, listing.trouble) != listing.trouble) reconciler_.repeat_fitness();
    reconciler_.see(listing, read_clocks());
    for (const ListedVm& vm : listing.domains) {
        if (reconciler_.is_guarded(vm.uuid)) writes_.follow(vm, listing.asked);
    }
    act_soon();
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
    test_peers();
    carry_out(reconciler_.step(read_clocks()));
    mark_idle();
    answer_inquiries();
    examine_images();
    tell();
    const Instant next = std::min({reconciler_.next_step(), after(looked_at_, looked_at_least_each),
                                   after(told_at_, told_at_least_each)});
    timer_.expires_after(std::max(next - read_clocks().now, Duration::zero()));
    timer_.async_wait([this](boost::system::error_code error) {
        if (!error) act();
    });
}

void Guard::carry_out(const Tasks& tasks) {
    for (const std::string& line : tasks.lines) log_(line);
    if (const std::string trouble = tasks.claims ? notebook_.write(*tasks.claims) : "";
        !trouble.empty())
        log_(fmt::format("claims=unwritten why=\"{}\"", trouble));
    for (const Order& order : tasks.orders) {
        log_(fmt::format("vm={} action={}", uuid_text(order.uuid), word(order.action)));
        hypervisor_->carry_out(order);
    }
    for (const wire::PieceRequest& wanted : tasks.wants) line_.tell(wanted);
    for (const Tasks::Probe& wanted : tasks.probes) probe(wanted);
    for (const auto& [uuid, definition] : tasks.image_checks) check_images(uuid, definition);
    for (const wire::DefinitionProposal& proposal : tasks.proposals) line_.tell(proposal);
    if (tasks.examination) examine(*tasks.examination);
    if (tasks.fitness) tell(*tasks.fitness);
    ask_storage(tasks);
    if (!tasks.notes) return;
    const std::string trouble = notebook_.write(*tasks.notes);
    if (!trouble.empty()) log_(fmt::format("notes=unwritten why=\"{}\"", trouble));
    reconciler_.noted(trouble, read_clocks());
    act_soon();
}

void Guard::examine(const Tasks::Examination& examination) {
    hypervisor_->examine(examination.vms,
                         [this, number = examination.number](const ExaminedFaults& faults) {
                             reconciler_.examined(number, faults, read_clocks());
                             act_soon();
                         });
}

/// Not while the hypervisor is silent: inquestd would take the old findings for fresh ones.
void Guard::tell(wire::Fitness fitness) {
    if (!silence_.empty()) return;
    fitness.faults.insert(fitness.faults.end(), image_faults_.begin(), image_faults_.end());
    bound_faults(fitness.faults);
    fitness.connections = connections_;
    line_.tell(fitness);
}

/// What has changed at once, and all of it each second.
void Guard::tell() {
    const Clocks now = read_clocks();
    wire::GuardStatus presence = reconciler_.presence(now);
    if (told_ == presence && now.now < after(told_at_, told_at_least_each)) return;
    line_.tell(presence);
    told_ = std::move(presence);
    told_at_ = now.now;
}

}  // namespace inquest::vmguard
