#include "heartbeat/daemon/actors/guard_client.hpp"

#include "heartbeat/core/settings/duration_text.hpp"
#include "heartbeat/service/clocks.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace inquest::daemon {
namespace {

using namespace std::chrono_literals;

/// The guard says it each 10 s.
constexpr Duration fitness_counts_for = 30s;

/// Short enough for the shortest lease.
constexpr Duration interval_without_ledger = 200ms;

/// The source of a move follows the reports of its target at this pace.
constexpr Duration interval_of_move = 200ms;

/// A guard hears of a renewed lease well before the one that it knows of ends.
Duration telling_interval(const ClusterState& state) {
    return std::clamp<Duration>(state.timing.lease / 8, 100ms, 1s);
}

}  // namespace

GuardClient::GuardClient(boost::asio::io_context& io, std::filesystem::path socket,
                         Journal& journal, guests::ThisBoot here, Duration lease_length,
                         Callbacks callbacks)
    : journal_(journal),
      here_(here),
      callbacks_(std::move(callbacks)),
      silent_until_(read_clocks().now + lease_length),
      timer_(io),
      socket_(io, std::move(socket),
              {.came = [this] { came(); },
               .said = [this](const wire::GuardReport& report) { heard(report); },
               .left = [this](const std::string& why) { left(why); },
               .refused =
                   [this](const std::string& why) {
                       journal_.log(Level::warning, "guard: connection rejected: " + why);
                   }}) {
    timer_.on_ring([this] { send_desired_state(); });
}

void GuardClient::came() {
    journal_.log(Level::notice, "guard: inquest-guardd connected");
    heard_at_ = read_clocks().now;
    timer_.set(read_clocks().now + 1s);
}

void GuardClient::left(const std::string& why) {
    if (presence_ && presence_->guests == RunningVms::none)
        journal_.log(Level::notice, fmt::format("guard: {}, and had no guests", why));
    else
        journal_.log(Level::error,
                     fmt::format("guard: {}: the state of this node's VMs is unknown", why));
    presence_.reset();
    fitness_.reset();
    timer_.set(never);
    callbacks_.said(presence_);
}

void GuardClient::heard(const wire::GuardReport& report) {
    heard_at_ = read_clocks().now;
    std::visit([this](const auto& said) { take(said); }, report);
}

void GuardClient::take(const wire::GuardStatus& presence) {
    const std::string before = presence_ ? presence_->error : "";
    // Each start of the guard reports a hypervisor and a hook that have not answered yet.
    const bool is_starting = !presence_ || presence.error == wire::hook_unproven;
    if (presence.error != before)
        journal_.log(
            presence.error.empty() || is_starting ? Level::notice : Level::error,
            "guard: " + (presence.error.empty() ? "the hypervisor is ready" : presence.error));
    const bool is_first = !presence_;
    const std::string doubt = callbacks_.said(presence);
    if (doubt != doubt_ && !doubt.empty())
        journal_.log(Level::error, "guard: not trusted, starting no VMs: " + doubt);
    doubt_ = doubt;
    presence_ = doubt.empty() ? std::optional(presence) : std::nullopt;
    if (is_first && presence_) send_desired_state();
}

void GuardClient::take(const wire::PieceRequest& wanted) {
    const ClusterState* state = callbacks_.agreed();
    const GuardedVm* vm = state == nullptr ? nullptr : state->vms.vm(wanted.uuid);
    if (vm != nullptr) socket_.send(wire::piece_of(*vm, wanted.offset));
}

void GuardClient::take(const wire::CandidateFound& found) {
    inquiry_.take(found, read_clocks().now);
    if (const auto wanted = inquiry_.due(read_clocks().now)) socket_.send(*wanted);
}

void GuardClient::take(const wire::Fitness& fitness) {
    const bool is_news = fitness_ != fitness;
    fitness_ = fitness;
    fitness_heard_ = read_clocks().now;
    if (is_news && presence_) callbacks_.examined();
}

const wire::Fitness* GuardClient::fitness() const {
    const bool counts = fitness_ && read_clocks().now - fitness_heard_ <= fitness_counts_for;
    return counts ? &*fitness_ : nullptr;
}

const wire::CandidateFound* GuardClient::find(const std::string& name) {
    const Instant now = read_clocks().now;
    const wire::CandidateFound* found = inquiry_.about(name, now);
    if (const auto wanted = inquiry_.due(now)) socket_.send(*wanted);
    return found;
}

/// A lease that a run of inquestd before this one has told the guard of holds still, and this run
/// has none before its beats were granted: until then it says nothing, rather than that there is
/// none.
bool GuardClient::may_send(const wire::LeaseUpdate& lease) {
    if (lease.left > Duration::zero()) silent_until_ = {};
    return lease.read.now >= silent_until_;
}

/// A daemon that has not met a coordinator since its start cannot say which VMs it owns. Its lease
/// is valid nevertheless. A guard of release 0.3 does not read this message.
void GuardClient::send_lease() {
    const wire::LeaseUpdate lease = callbacks_.bare_lease();
    const bool is_known =
        lease.left > Duration::zero() || !lease.is_enforced || lease.read.now >= silent_until_;
    if (is_known && socket_.level() >= 2) socket_.send(lease);
}

/// Nothing before the guard has spoken: from then on it is known that guests may run here.
void GuardClient::send_desired_state() {
    if (!socket_.has_guard()) return;
    const ClusterState* state = callbacks_.agreed();
    const Instant now = read_clocks().now;
    timer_.set(now + (state == nullptr ? interval_without_ledger : telling_interval(*state)));
    if (const auto wanted = inquiry_.due(now)) socket_.send(*wanted);
    const wire::LeaseUpdate lease = callbacks_.lease();
    if (!presence_) return;
    if (state == nullptr || !may_send(lease)) return send_lease();
    wire::DesiredState duty = guests::desired_state_of(*state, here_, digests_, callbacks_.hosts());
    if (std::ranges::count(duty.vms, wire::VmPart::leave, &wire::DesiredVm::part) > 0)
        timer_.set(now + std::min(interval_of_move, telling_interval(*state)));
    duty.lease = lease;
    duty.peer_report = callbacks_.heard();
    duty.vote_needed = callbacks_.vote_needed();
    duty.failures_acked = callbacks_.failures_acked();
    for (wire::DesiredVm& vm : duty.vms) {
        const auto word = overridden_.find(vm.uuid);
        if (word != overridden_.end() && word->second == vm.epoch)
            vm.vetoes = wire::Vetoes::overridden;
    }
    socket_.send(duty);
}

}  // namespace inquest::daemon
