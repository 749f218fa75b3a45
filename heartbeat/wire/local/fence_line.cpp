#include "heartbeat/wire/local/fence_line.hpp"

#include "heartbeat/wire/bus/released_sentences.hpp"
#include "heartbeat/wire/local/fence_json.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <type_traits>

namespace inquest::wire {
namespace {

/// In the order of AgentJob's alternatives.
constexpr std::array<std::string_view, std::variant_size_v<AgentJob>> job_kinds{
    "off", "on", "probe", "rehearse", "give-up", "notify", "ceph", "identify", "identify-host"};
constexpr Duration took_max = std::chrono::hours(24);
constexpr std::size_t step_bytes_max = 40;

struct ClampedMilliseconds : form::Milliseconds {
    nlohmann::json write(Duration value) const {
        return Milliseconds::write(std::clamp(value, Duration::zero(), took_max));
    }
};

constexpr form::Number job_id_form{1, agent_job_id_max};
constexpr ClampedMilliseconds timeout_form{{fence_timeout_min, fence_timeout_max}};
constexpr ClampedMilliseconds took_form{{Duration::zero(), took_max}};

std::string any_step(const std::string& label, std::size_t) { return "in one of " + label; }

template <typename Pack>
void call_fields(Pack& pack, typename Pack::template Of<AgentCall>& call) {
    pack.field("device", call.device, DeviceForm{});
    pack.field("node", call.node, fence_name_form);
    pack.field("plug", call.plug, form::Line{0, fence_word_bytes_max});
    pack.field("timeout_ms", call.timeout, timeout_form);
}

template <typename Pack, typename Job>
void job_fields(Pack& pack, Job& job) {
    pack.field("id", job.id, job_id_form);
    if constexpr (requires { job.call; }) call_fields(pack, job.call);
    if constexpr (std::is_same_v<const Job, const FenceOff>) {
        pack.field("look_first", job.check_first, form::Flag<CheckFirst::yes, CheckFirst::no>{});
        pack.optional("identify", job.identifies, form::Flag<true, false>{});
    }
    if constexpr (std::is_same_v<const Job, const FenceCephAction>) {
        pack.field("action", job.action, form::Choice{});
        pack.field("started_before", job.started_before, form::Number{0, agent_job_id_max});
    }
    if constexpr (std::is_same_v<const Job, const FenceNotify>) {
        pack.field("program", job.program, form::Line{1, notify_program_bytes_max});
        pack.field("environment", job.environment,
                   options_form(notify_variables_max, notify_value_bytes_max));
        pack.field("timeout_ms", job.timeout, timeout_form);
    }
}

}  // namespace

template <typename Pack>
void json_fields(Pack& pack, typename Pack::template Of<FenceStep>& step) {
    pack.field("step", step.step, form::Prose{step_bytes_max});
    pack.field("outcome", step.outcome, form::Choice{});
    pack.field("took_ms", step.took, took_form);
    pack.field("why", step.why, form::Prose{agent_why_bytes_max});
}

template <typename Pack>
void json_fields(Pack& pack, typename Pack::template Of<AgentReport>& report) {
    pack.field("id", report.id, job_id_form);
    pack.field("answer", report.answer, form::Choice{});
    pack.field("why", report.why, form::Prose{agent_why_bytes_max});
    pack.field("took_ms", report.took, took_form);
    pack.field("steps", report.steps, form::ObjectList{fence_steps_max, any_step});
    pack.optional("guid", report.guid, form::Line{1, fence_word_bytes_max});
}

template <typename Pack>
void json_fields(Pack& pack, typename Pack::template Of<AgentJob>& job) {
    pack.alternative("order", job, form::OneOf{job_kinds});
    std::visit([&](auto& body) { job_fields(pack, body); }, job);
}

AgentJobId id_of(const AgentJob& job) {
    return std::visit([](const auto& body) { return body.id; }, job);
}

AgentCall call_of(const FenceDevice& device, MemberId member, const std::string& node) {
    AgentCall call{.device = {device.name, device.agent, device.options, device.secrets},
                   .node = node,
                   .plug = {},
                   .timeout = device.timeout};
    for (const FencePlug& plug : device.plugs) {
        if (plug.member == member) call.plug = plug.plug;
    }
    return call;
}

std::string to_text(const AgentJob& job) { return on_one_line(write_object(job)); }

std::string to_text(const AgentReport& report) {
    AgentReport bounded = report;
    bounded.steps.resize(std::min(bounded.steps.size(), fence_steps_max));
    bounded.why = released_sentence(bounded.power, bounded.why);
    for (FenceStep& step : bounded.steps) step.why = released_sentence(step.power, step.why);
    return on_one_line(write_object(bounded));
}

tl::expected<AgentJob, std::string> parse_agent_job(std::string_view text) {
    return parse_object<AgentJob>(text, fence_message_bytes_max);
}

tl::expected<AgentReport, std::string> parse_agent_report(std::string_view text) {
    auto report = parse_object<AgentReport>(text, fence_message_bytes_max);
    if (!report) return report;
    report->power = power_reply_of(report->why);
    for (FenceStep& step : report->steps) step.power = power_reply_of(step.why);
    return report;
}

}  // namespace inquest::wire
