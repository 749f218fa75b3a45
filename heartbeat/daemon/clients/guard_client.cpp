#include "heartbeat/daemon/clients/guard_client.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/core/settings/duration_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace inquest::daemon {
namespace {

using namespace std::chrono_literals;

/// The guard sends its Preflight every 10 s.
constexpr Duration preflight_lifetime = 30s;

/// Short enough for the shortest lease.
constexpr Duration interval_without_ledger = 200ms;

/// The source of a move follows the reports of its destination at this pace.
constexpr Duration interval_of_move = 200ms;

/// A desired state names all VMs, and a failover commits an entry for each lost one. This pause
/// between two messages keeps their cost per second the same for any number of VMs.
constexpr Duration pause_per_vm = 95us;
constexpr Duration update_interval_min = 100ms;
static_assert(pause_per_vm * guarded_vms_max < update_interval_min, "it must not delay a lease");

/// The guard must get a renewed lease well before its current one ends.
Duration update_interval(const ClusterState& state) {
    return std::clamp<Duration>(state.timing.lease / 8, update_interval_min, 1s);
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
              {.on_connect = [this] { on_connect(); },
               .on_report = [this](const wire::GuardReport& report) { on_report(report); },
               .on_disconnect = [this](const std::string& why) { on_disconnect(why); },
               .on_reject =
                   [this](const std::string& why) {
                       journal_.log(Level::warning, "guard: connection rejected: " + why);
                   }}) {
    timer_.on_expiry([this] { send_desired_state(); });
}

void GuardClient::on_connect() {
    journal_.log(Level::notice, "guard: inquest-guardd connected");
    heard_at_ = read_clocks().now;
    timer_.set(read_clocks().now + 1s);
}

void GuardClient::on_disconnect(const std::string& why) {
    if (status_ && status_->guests == RunningVms::none)
        journal_.log(Level::notice, fmt::format("guard: {}, and had no guests", why));
    else
        journal_.log(Level::error,
                     fmt::format("guard: {}: the state of this node's VMs is unknown", why));
    status_.reset();
    preflight_.reset();
    timer_.set(never);
    static_cast<void>(callbacks_.on_status(status_));
}

void GuardClient::on_report(const wire::GuardReport& report) {
    heard_at_ = read_clocks().now;
    std::visit([this](const auto& message) { take(message); }, report);
}

void GuardClient::take(const wire::GuardStatus& status) {
    const std::string before = status_ ? status_->error : "";
    // Each start of the guard reports a hypervisor and a hook that have not answered yet.
    const bool is_starting = !status_ || status.error_kind == wire::HostError::untested_hook;
    if (status.error != before)
        journal_.log(status.error.empty() || is_starting ? Level::notice : Level::error,
                     "guard: " + (status.error.empty() ? "the hypervisor is ready" : status.error));
    const bool is_first = !status_;
    const auto trusted = callbacks_.on_status(status);
    if (!trusted && trusted.error() != untrusted_reason_)
        journal_.log(Level::error, "guard: not trusted, starting no VMs: " + trusted.error());
    untrusted_reason_ = trusted ? std::nullopt : std::optional(trusted.error());
    status_ = trusted ? std::optional(status) : std::nullopt;
    if (is_first && status_) send_desired_state();
}

void GuardClient::take(const wire::DefinitionChunkRequest& request) {
    const ClusterState* state = callbacks_.state();
    const GuardedVm* vm = state == nullptr ? nullptr : state->vms.vm(request.uuid);
    if (vm != nullptr) socket_.send(wire::piece_of(*vm, request.offset));
}

void GuardClient::take(const wire::VmLookupResult& found) {
    vm_lookup_.take(found, read_clocks().now);
    if (const auto request = vm_lookup_.due(read_clocks().now)) socket_.send(*request);
}

void GuardClient::take(const wire::Preflight& preflight) {
    const bool has_changed = preflight_ != preflight;
    preflight_ = preflight;
    preflight_heard_ = read_clocks().now;
    if (has_changed && status_) callbacks_.on_preflight();
}

const wire::Preflight* GuardClient::preflight() const {
    const bool counts = preflight_ && read_clocks().now - preflight_heard_ <= preflight_lifetime;
    return counts ? &*preflight_ : nullptr;
}

const wire::VmLookupResult* GuardClient::find(const std::string& name) {
    const Instant now = read_clocks().now;
    const wire::VmLookupResult* found = vm_lookup_.about(name, now);
    if (const auto request = vm_lookup_.due(now)) socket_.send(*request);
    return found;
}

/// A restarted daemon has no lease until its heartbeats are granted, but the guard may still hold
/// one from the previous run. Until that has expired, the daemon does not report "no lease".
bool GuardClient::may_send(const wire::LeaseUpdate& lease) {
    if (lease.left > Duration::zero()) silent_until_ = {};
    return lease.read.now >= silent_until_;
}

/// A daemon that has not met a coordinator since its start cannot say which VMs it owns. Its lease
/// is valid nevertheless.
void GuardClient::send_lease() {
    const wire::LeaseUpdate lease = callbacks_.lease_without_ledger();
    const bool is_known =
        lease.left > Duration::zero() || !lease.is_enforced || lease.read.now >= silent_until_;
    if (is_known) socket_.send(lease);
}

void GuardClient::send_soon() {
    if (read_clocks().now >= paused_until_) return send_desired_state();
    timer_.set(paused_until_);
}

/// Sends nothing before the guard's first status, which records that VMs may run in this boot.
void GuardClient::send_desired_state() {
    if (!socket_.has_guard()) return;
    const ClusterState* state = callbacks_.state();
    const Instant now = read_clocks().now;
    timer_.set(now + (state == nullptr ? interval_without_ledger : update_interval(*state)));
    if (const auto request = vm_lookup_.due(now)) socket_.send(*request);
    const wire::LeaseUpdate lease = callbacks_.lease();
    if (!status_) return;
    if (state == nullptr || !may_send(lease)) return send_lease();
    wire::DesiredState desired =
        guests::desired_state_of(*state, here_, digests_, callbacks_.hosts());
    if (std::ranges::count(desired.vms, wire::VmGoal::leave, &wire::DesiredVm::goal) > 0)
        timer_.set(now + std::min(interval_of_move, update_interval(*state)));
    desired.lease = lease;
    desired.disk_report = callbacks_.disk_report();
    desired.vote_needed = desired.vote_needed || callbacks_.vote_needed();
    callbacks_.complete(desired);
    std::erase_if(overridden_, [&](const auto& one) {
        return std::ranges::count(desired.vms, one.first, &wire::DesiredVm::uuid) == 0;
    });
    for (wire::DesiredVm& vm : desired.vms) {
        const auto epoch = overridden_.find(vm.uuid);
        if (epoch != overridden_.end() && epoch->second == vm.epoch)
            vm.vetoes = wire::Vetoes::overridden;
    }
    paused_until_ = now + pause_per_vm * std::ssize(desired.vms);
    socket_.send(desired);
}

}  // namespace inquest::daemon
