#include "heartbeat/daemon/clients/storage_devices.hpp"

#include "heartbeat/base/files/own_file.hpp"
#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/core/cluster/removed_machine_rules.hpp"

#include <fmt/format.h>

#include <utility>

namespace inquest::daemon {
namespace {

/// Each device of a plan is one line.
constexpr std::size_t saved_bytes_max = std::size_t{64} * 1024;

/// Where the file cannot be read, the devices are asked again.
std::string saved_in(const std::filesystem::path& file, Journal& journal) {
    auto text = files::read_own_file(file, saved_bytes_max);
    if (text) return text->value_or("");
    journal.log(Level::warning, "storage: retrying unfencing: " + text.error());
    return "";
}

fencing::CommandResult::Outcome outcome_of(fencing::DeviceCommand::Action action, bool is_good,
                                           wire::PowerReply power) {
    using Outcome = fencing::CommandResult::Outcome;
    if (!is_good) return Outcome::failed;
    if (action != fencing::DeviceCommand::Action::status)
        return power == wire::PowerReply::already_off ? Outcome::is_off : Outcome::switched;
    if (power == wire::PowerReply::on) return Outcome::is_on;
    return power == wire::PowerReply::off ? Outcome::is_off : Outcome::failed;
}

}  // namespace

StorageDevices::StorageDevices(boost::asio::io_context& io, Fencing& fencing, Fencing& ceph_actions,
                               Journal& journal, Parts parts)
    : fencing_(fencing),
      ceph_actions_(ceph_actions),
      journal_(journal),
      parts_(std::move(parts)),
      decisions_(parts_.self, parts_.incarnation, saved_in(parts_.file, journal), parts_.seed),
      timer_(io) {
    timer_.on_expiry([this] { step(); });
}

/// Requests come last: one may change the state at once, and lead to another step.
void StorageDevices::step() {
    const fencing::Context context = parts_.context();
    const fencing::Steps steps = decisions_.step(context);
    const AgreedMember* self = context.state.member(parts_.self);
    if (self != nullptr && predecessor_of(context.state, *self) != nullptr)
        awaits_boot_unfencing_ = true;
    if (!awaits_boot_unfencing_ && context.has_coordinator)
        awaits_boot_unfencing_ = !own_access().has_access();
    for (const fencing::CommandId order : steps.cancel) {
        if (const auto cancelled = running_.extract(order))
            cancelled.mapped().first->give_up(cancelled.mapped().second);
    }
    for (const fencing::DeviceCommand& order : steps.run) run(order);
    save();
    timer_.set(decisions_.next_deadline(context.now));
    for (const fencing::CutAlert& alert : steps.alerts) parts_.alert(alert);
    for (const fencing::LedgerRequest& request : steps.requests) parts_.ask(request);
}

void StorageDevices::run(const fencing::DeviceCommand& order) {
    using Action = fencing::DeviceCommand::Action;
    if (order.action == Action::elect) return run_ceph_action(order, wire::CephAction::elect);
    if (order.action == Action::mark_dead)
        return run_ceph_action(order, wire::CephAction::mark_dead);
    const auto done = [this, order](bool is_good, const wire::DeviceReply& reply, Duration) {
        finish(order, is_good, reply);
    };
    const auto ask = order.action == Action::status ? &Fencing::probe
                     : order.action == Action::off  ? &Fencing::refence_storage
                                                    : &Fencing::unfence;
    running_[order.id] = {&fencing_, (fencing_.*ask)(order.device, order.target, order.node, done)};
}

void StorageDevices::run_ceph_action(const fencing::DeviceCommand& order, wire::CephAction action) {
    const auto done = [this, order, action](bool is_good, const wire::DeviceReply& reply,
                                            Duration) {
        journal_.log(is_good ? Level::notice : Level::warning,
                     fmt::format("storage: {} ran {} for {}{}: {}", order.device.name, word(action),
                                 order.node, is_good ? "" : " in vain", reply.text));
        finish(order, is_good, reply);
    };
    running_[order.id] = {&ceph_actions_,
                          ceph_actions_.run_ceph_action(action, order.device, order.target,
                                                        order.node, order.condemned_at, done)};
}

void StorageDevices::finish(const fencing::DeviceCommand& order, bool is_good,
                            const wire::DeviceReply& reply) {
    running_.erase(order.id);
    decisions_.take({order.id, outcome_of(order.action, is_good, reply.power), reply.text},
                    read_clocks().now);
    if (order.action == fencing::DeviceCommand::Action::on) {
        const std::string trouble = own_access().error();
        if (is_good)
            journal_.log(Level::notice, fmt::format("storage: {} unfenced this node: {}",
                                                    order.device.name, reply.text));
        else if (trouble != logged_trouble_)
            journal_.log(Level::error,
                         "storage: this node takes no VM on that storage: " + trouble);
        logged_trouble_ = trouble;
        if (is_good && own_access().has_access() && awaits_boot_unfencing_ == true) {
            awaits_boot_unfencing_ = false;
            const auto file = parts_.file.parent_path() / wire::unfenced_file;
            if (const auto problem = files::write_private(file, ""))
                journal_.log(Level::warning, problem->message);
        }
    }
    step();
}

void StorageDevices::save() {
    std::string text = own_access().saved();
    if (text == saved_) return;
    saved_ = std::move(text);
    if (const auto problem = files::write_own_file(parts_.file, saved_, files::Readers::owner))
        journal_.log(Level::warning, problem->message);
}

}  // namespace inquest::daemon
