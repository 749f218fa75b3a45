#include "fence/orders.hpp"

#include "fence/agent_metadata.hpp"
#include "fence/ipmitool_relay.hpp"
#include "fence/runnable.hpp"
#include "fence/secrets_file.hpp"
#include "heartbeat/core/settings/fence_agents.hpp"
#include "heartbeat/core/settings/ipmi_agent.hpp"
#include "heartbeat/wire/bus/released_sentences.hpp"
#include "heartbeat/wire/local/fence_identity.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

namespace inquest::fence {
namespace {

namespace asio = boost::asio;

using Clock = std::chrono::steady_clock;
using Outcome = wire::FenceStep::Outcome;
using wire::AgentOutcome;

const wire::AgentCall* call_in(const wire::AgentJob& order) {
    if (const auto* const off = std::get_if<wire::FenceOff>(&order)) return &off->call;
    if (const auto* const on = std::get_if<wire::FenceOn>(&order)) return &on->call;
    if (const auto* const probe = std::get_if<wire::FenceProbe>(&order)) return &probe->call;
    if (const auto* const rehearse = std::get_if<wire::FenceRehearse>(&order))
        return &rehearse->call;
    if (const auto* const ceph = std::get_if<wire::FenceCephAction>(&order)) return &ceph->call;
    if (const auto* const identify = std::get_if<wire::FenceIdentify>(&order))
        return &identify->call;
    return nullptr;
}

bool reads_identity(const wire::AgentJob& order) {
    return std::holds_alternative<wire::FenceIdentify>(order) ||
           std::holds_alternative<wire::FenceIdentifyHost>(order);
}

/// Orders of one queue run one at a time. A Ceph action must not wait for the cut, which itself
/// waits for the election.
std::string queue_of(const wire::AgentJob& order) {
    if (const auto* const ceph = std::get_if<wire::FenceCephAction>(&order))
        return fmt::format("{} {} {}", ceph->call.device.name, word(ceph->action), ceph->call.node);
    const wire::AgentCall* const call = call_in(order);
    return call != nullptr ? call->device.name : "";
}

wire::AgentCall with_arguments(const wire::AgentJob& order) {
    wire::AgentCall call = *call_in(order);
    if (const auto* const ceph = std::get_if<wire::FenceCephAction>(&order))
        call.device.options.push_back({"started_before", std::to_string(ceph->started_before)});
    return call;
}

/// The reason why the agent's "off" would prove nothing of this node; empty: it would.
std::string why_no_proof(const wire::AgentCall& call) {
    const std::string& agent = call.device.agent;
    const bool has_doubtful_plug =
        !call.plug.empty() && kind_of_agent(agent) == AgentKind::controller;
    const auto objection = has_doubtful_plug ? objection_to_plugs(agent, call.device.options)
                                             : objection_to_agent(agent);
    return objection ? objection->line() : "";
}

std::string_view asks(const wire::AgentJob& order) {
    if (std::holds_alternative<wire::FenceOff>(order)) return "off";
    if (std::holds_alternative<wire::FenceOn>(order)) return "on";
    if (std::holds_alternative<wire::FenceProbe>(order)) return "probe";
    if (const auto* const ceph = std::get_if<wire::FenceCephAction>(&order))
        return word(ceph->action);
    return std::holds_alternative<wire::FenceRehearse>(order) ? "rehearse" : "notify";
}

Schedule::Kind kind_of(const wire::AgentJob& order) {
    if (std::holds_alternative<wire::FenceOff>(order)) return Schedule::Kind::off;
    if (reads_identity(order)) return Schedule::Kind::identity;
    return call_in(order) != nullptr ? Schedule::Kind::question : Schedule::Kind::notice;
}

Duration timeout_of(const wire::AgentJob& order) {
    if (std::holds_alternative<wire::FenceIdentifyHost>(order)) return wire::identify_timeout;
    const wire::AgentCall* const call = call_in(order);
    return call != nullptr ? call->timeout : std::get<wire::FenceNotify>(order).timeout;
}

}  // namespace

struct Orders::Order {
    Order(asio::io_context& io, wire::AgentJob ordered)
        : order(std::move(ordered)), deadline(io), pause(io) {}

    Schedule::Ticket ticket = 0;
    Owner owner = 0;
    wire::AgentJob order;
    Clock::time_point received = Clock::now();
    asio::steady_timer deadline;
    asio::steady_timer pause;
    std::variant<std::monostate, OffOperation, OnOperation, ProbeOperation, CephOperation,
                 Rehearsal>
        plan;
    std::string program;
    Secrets secrets;
    std::optional<Processes::Id> process;
    std::string stopped_because;  ///< not empty: its answer is `failed`, and this is why
    bool is_in_session = false;   ///< that of FenceOff::identifies runs
    std::string guid;             ///< if that session has ended in off
    bool has_begun = false;
    bool is_answered = false;

    wire::AgentJobId id() const { return id_of(order); }
    Duration took() const { return std::chrono::duration_cast<Duration>(Clock::now() - received); }
    Duration left() const { return timeout_of(order) - took(); }
};

Orders::Orders(asio::io_context& io, Surroundings surroundings)
    : io_(io), surroundings_(std::move(surroundings)), processes_(io) {}

bool Orders::take(Owner owner, const wire::AgentJob& ordered) {
    const wire::AgentJobId id = id_of(ordered);
    if (std::holds_alternative<wire::FenceGiveUp>(ordered)) {
        give_up(owner, id);
        return true;
    }
    if (std::any_of(orders_.begin(), orders_.end(), [&](const auto& other) {
            return other.second->owner == owner && other.second->id() == id;
        }))
        return false;
    const auto order = std::make_shared<Order>(io_, ordered);
    order->ticket = ++last_;
    order->owner = owner;
    orders_[order->ticket] = order;
    if (!schedule_.add(order->ticket, kind_of(ordered), queue_of(ordered))) {
        conclude(order, AgentOutcome::failed, "too many orders are queued");
        return true;
    }
    watch(order);
    next_turn();
    return true;
}

void Orders::owner_left(Owner owner) {
    const auto all = orders_;
    for (const auto& [ticket, order] : all) {
        if (order->owner == owner &&
            (kind_of(order->order) == Schedule::Kind::question || reads_identity(order->order)))
            stop(order, "the client no longer waits for the result", ProcessEnd::How::given_up);
    }
}

void Orders::give_up(Owner owner, wire::AgentJobId id) {
    const auto all = orders_;
    for (const auto& [ticket, order] : all) {
        if (order->owner == owner && order->id() == id)
            stop(order, "cancelled on request", ProcessEnd::How::given_up);
    }
}

void Orders::next_turn() {
    const Schedule::Turn turn = schedule_.turn();
    for (const Schedule::Ticket ticket : turn.end) {
        const auto found = orders_.find(ticket);
        if (found != orders_.end())
            stop(Handle(found->second),
                 reads_identity(found->second->order) ? "the device was busy" : wire::was_preempted,
                 ProcessEnd::How::given_up);
    }
    for (const Schedule::Ticket ticket : turn.begin) {
        const auto found = orders_.find(ticket);
        if (found != orders_.end()) begin(Handle(found->second));
    }
}

// ---- An order's life ----------------------------------------------------------------------------

void Orders::watch(const Handle& order) {
    order->deadline.expires_after(timeout_of(order->order));
    order->deadline.async_wait([this, order](boost::system::error_code error) {
        if (error || order->is_answered) return;
        // What runs is ended, and its plan says how far it had come.
        if (order->process) return processes_.end(*order->process, ProcessEnd::How::out_of_time);
        stop(order,
             order->has_begun ? "timed out between two agent calls"
                              : "timed out: earlier orders occupied the device or all slots",
             ProcessEnd::How::out_of_time);
    });
}

void Orders::begin(const Handle& order) {
    if (reads_identity(order->order)) return begin_identifying(order);
    if (const wire::AgentCall* const call = call_in(order->order))
        return begin_asking(order, *call);
    begin_notice(order, std::get<wire::FenceNotify>(order->order));
}

void Orders::begin_asking(const Handle& order, const wire::AgentCall& call) {
    if (const auto* const off = std::get_if<wire::FenceOff>(&order->order))
        order->plan = OffOperation(off->check_first);
    else if (std::holds_alternative<wire::FenceOn>(order->order))
        order->plan = OnOperation();
    else if (std::holds_alternative<wire::FenceProbe>(order->order))
        order->plan = ProbeOperation();
    else if (const auto* const ceph = std::get_if<wire::FenceCephAction>(&order->order))
        order->plan = CephOperation(ceph->action);
    if (!prepare(order, call) || begin_identified_off(order, call)) return;
    std::visit(
        [&](auto& plan) {
            if constexpr (!std::is_same_v<std::decay_t<decltype(plan)>, std::monostate>)
                follow(order, plan.begin(order->left()));
        },
        order->plan);
}

/// The agent and the secrets, read anew for each order. False: it is answered.
bool Orders::prepare(const Handle& order, const wire::AgentCall& call) {
    auto file = agent_file(surroundings_.agents, call.device.agent);
    if (const std::string unfit = why_no_proof(call); !unfit.empty()) file = tl::unexpected(unfit);
    tl::expected<Secrets, std::string> secrets;
    if (!call.device.secrets.empty())
        secrets = read_secrets(surroundings_.etc / "fence", call.device.secrets);
    if (std::holds_alternative<wire::FenceRehearse>(order->order)) {
        std::vector<std::string> names;
        if (secrets) {
            for (const FenceOption& pair : secrets->pairs()) names.push_back(pair.name);
        }
        auto& plan = order->plan.emplace<Rehearsal>(call, names);
        plan.note("agent", file ? Outcome::good : Outcome::bad, Duration::zero(),
                  file ? *file : file.error());
        if (!call.device.secrets.empty()) {
            plan.note("secrets", secrets ? Outcome::good : Outcome::bad, Duration::zero(),
                      secrets ? "readable only by its owner" + ambiguity_notes(*secrets)
                              : secrets.error());
        }
    }
    const std::string why = !file ? file.error() : !secrets ? secrets.error() : "";
    if (!why.empty()) {
        conclude(order, AgentOutcome::failed, why);
        return false;
    }
    order->program = *file;
    order->secrets = std::move(*secrets);
    return true;
}

void Orders::follow(const Handle& order, const Step& step) {
    if (const auto* const end = std::get_if<Conclude>(&step))
        return conclude(order, end->answer, end->why, end->power);
    if (const auto* const run = std::get_if<RunAgent>(&step)) return run_agent(order, *run);
    order->pause.expires_after(std::get<Pause>(step).length);
    order->pause.async_wait([this, order](boost::system::error_code error) {
        if (error || order->is_answered) return;
        if (auto* const off = std::get_if<OffOperation>(&order->plan))
            return follow(order, off->paused(order->left()));
        follow(order, OnOperation::paused(order->left()));
    });
}

void Orders::run_agent(const Handle& order, const RunAgent& run) {
    if (run.limit <= Duration::zero() || order->left() <= Duration::zero())
        return conclude(order, AgentOutcome::failed, "timed out");
    const wire::AgentCall call = with_arguments(order->order);
    Launch launch{.program = order->program,
                  .environment = agent_environment(),
                  .input = {},
                  .secrets = {},
                  .limit = std::min(run.limit, order->left())};
    if (is_ipmi_agent(call.device.agent))
        give_relayed_input(launch, run.action, call, order->secrets.pairs());
    else
        launch.input = agent_input(run.action, call, order->secrets.pairs());
    for (const FenceOption& secret : order->secrets.pairs()) launch.secrets.push_back(secret.value);
    for (const FenceOption& option : call.device.options) {
        if (is_secret(option.name)) launch.secrets.push_back(option.value);
    }
    if (run.action == AgentAction::metadata) launch.output_bytes_max = metadata_bytes_max / 2;
    order->process = processes_.start(
        std::move(launch), [this, order](const ProcessEnd& end) { on_agent_exit(order, end); });
    if (std::exchange(order->has_begun, true)) return;
    answer(order, AgentOutcome::begun, "");
}

void Orders::begin_notice(const Handle& order, const wire::FenceNotify& notice) {
    const auto file = notified_file(notice.program);
    if (!file) return conclude(order, AgentOutcome::failed, file.error());
    Launch launch{.program = *file,
                  .environment = agent_environment(),
                  .input = {},
                  .secrets = {},
                  .limit = order->left()};
    for (const FenceOption& variable : notice.environment) {
        // Others would change what the program runs, LD_PRELOAD say.
        if (variable.name.rfind("INQUEST_", 0) != 0) {
            return conclude(
                order, AgentOutcome::failed,
                fmt::format("variable {}: only INQUEST_* are passed on: rename it", variable.name));
        }
        launch.environment.push_back(variable.name + "=" + variable.value);
    }
    order->process = processes_.start(
        std::move(launch), [this, order](const ProcessEnd& end) { on_agent_exit(order, end); });
    order->has_begun = true;
    answer(order, AgentOutcome::begun, "");
}

void Orders::begin_identifying(const Handle& order) {
    const wire::AgentCall* const call = call_in(order->order);
    if (call != nullptr && !prepare(order, *call)) return;
    auto asked =
        call != nullptr ? identity_call(*call, order->secrets.pairs()) : host_identity_call();
    if (!asked) return conclude(order, AgentOutcome::failed, asked.error());
    run_ipmitool(order, std::move(*asked), order->left());
    order->has_begun = true;
}

/// False if the order needs no such session, or the device's options allow none.
bool Orders::begin_identified_off(const Handle& order, const wire::AgentCall& call) {
    const auto* const off = std::get_if<wire::FenceOff>(&order->order);
    if (off == nullptr || !off->identifies) return false;
    auto session = identified_off_call(call, order->secrets.pairs());
    if (!session) return false;
    order->is_in_session = true;
    run_ipmitool(order, std::move(*session), status_timeout(order->left()));
    order->has_begun = true;
    answer(order, AgentOutcome::begun, "");
    return true;
}

/// After any other end of the session the agent takes over, and its result has no identity.
void Orders::on_identified_off(const Handle& order, const ProcessEnd& end) {
    const auto guid = identified_off_result(end);
    if (!guid) return follow(order, std::get<OffOperation>(order->plan).begin(order->left()));
    order->guid = *guid;
    conclude(order, AgentOutcome::off, "the BMC " + *guid + " took the power-off, and said off");
}

void Orders::run_ipmitool(const Handle& order, IpmiCall call, Duration limit) {
    // Only SIGINT makes ipmitool close its session, which the next order may need.
    Launch launch{.program = ipmitool_file,
                  .environment = agent_environment(),
                  .input = call.input,
                  .secrets = {},
                  .limit = limit,
                  .arguments = call.arguments,
                  .stop_signal = SIGINT,
                  .side_input = call.side_input};
    wipe(call.input);
    for (const FenceOption& secret : order->secrets.pairs()) launch.secrets.push_back(secret.value);
    order->process = processes_.start(
        std::move(launch), [this, order](const ProcessEnd& end) { on_agent_exit(order, end); });
}

void Orders::on_agent_exit(const Handle& order, const ProcessEnd& end) {
    order->process.reset();
    if (order->is_answered) return;
    if (!order->stopped_because.empty())
        return conclude(order, AgentOutcome::failed, order->stopped_because);
    if (reads_identity(order->order)) return follow(order, identity_result(end));
    if (std::exchange(order->is_in_session, false)) return on_identified_off(order, end);
    const Step next = std::visit(
        [&](auto& plan) -> Step {
            if constexpr (std::is_same_v<std::decay_t<decltype(plan)>, std::monostate>) {
                return Conclude{end.was_good() ? AgentOutcome::done : AgentOutcome::failed,
                                described("the program", end)};
            } else {
                return plan.on_agent_exit(end, order->left());
            }
        },
        order->plan);
    follow(order, next);
}

/// Its answer comes when nothing of it runs any more.
void Orders::stop(const Handle& order, const std::string& why, ProcessEnd::How how) {
    if (order->is_answered || !order->stopped_because.empty()) return;
    order->stopped_because = why;
    if (order->process)
        processes_.end(*order->process, how);
    else
        conclude(order, AgentOutcome::failed, why);
}

// ---- Answers ------------------------------------------------------------------------------------

void Orders::conclude(const Handle& order, AgentOutcome word, const std::string& why,
                      wire::PowerReply power) {
    order->is_answered = true;
    order->deadline.cancel();
    order->pause.cancel();
    answer(order, word, why, power);
    orders_.erase(order->ticket);
    schedule_.ended(order->ticket);
    next_turn();
}

void Orders::answer(const Handle& order, AgentOutcome word, const std::string& why,
                    wire::PowerReply power) {
    wire::AgentReport said{.id = order->id(),
                           .answer = word,
                           .why = why,
                           .took = order->took(),
                           .steps = {},
                           .power = power,
                           .guid = order->guid};
    if (const auto* const rehearsal = std::get_if<Rehearsal>(&order->plan))
        said.steps = rehearsal->steps();
    if (word != AgentOutcome::begun) log(*order, said);
    surroundings_.answer(order->owner, said);
}

void Orders::log(const Order& order, const wire::AgentReport& said) const {
    // inquestd logs an identity when it changes.
    if (reads_identity(order.order)) return;
    std::string whom;
    if (const wire::AgentCall* const call = call_in(order.order)) {
        whom = fmt::format("device={} agent={} node={}", call->device.name, call->device.agent,
                           call->node);
    } else {
        whom = fmt::format("program={}", std::get<wire::FenceNotify>(order.order).program);
    }
    // Probes come every minute, and inquestd logs when their result changes.
    if (std::holds_alternative<wire::FenceProbe>(order.order) && said.power == wire::PowerReply::on)
        return;
    std::string why = wire::sanitize(said.why, wire::agent_why_bytes_max);
    std::replace(why.begin(), why.end(), '"', '\'');
    surroundings_.log(
        fmt::format("order={} asks={} {} answer={} took_ms={} why=\"{}\"", order.id().value,
                    asks(order.order), whom, word(said.answer),
                    std::chrono::duration_cast<std::chrono::milliseconds>(said.took).count(), why));
}

}  // namespace inquest::fence
