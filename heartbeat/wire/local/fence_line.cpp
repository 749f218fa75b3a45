#include "heartbeat/wire/local/fence_line.hpp"

#include "heartbeat/wire/local/fence_json.hpp"

#include <algorithm>
#include <array>
#include <chrono>

namespace inquest::wire {
namespace {

using Json = nlohmann::json;

constexpr std::array<std::string_view, std::variant_size_v<AgentJob>> orders{
    "off", "on", "probe", "rehearse", "give-up", "notify"};
constexpr Duration took_max = std::chrono::hours(24);
constexpr std::size_t step_bytes_max = 40;

std::int64_t ms(Duration length) {
    const Duration within = std::clamp(length, Duration::zero(), took_max);
    return std::chrono::duration_cast<std::chrono::milliseconds>(within).count();
}

// ---- Writing ------------------------------------------------------------------------------------

Json written(const AgentCall& call) {
    return {{"device", to_json(call.device)},
            {"node", call.node},
            {"plug", call.plug},
            {"timeout_ms", ms(call.timeout)}};
}
Json written(const FenceOff& order) {
    Json json = written(order.call);
    json["look_first"] = order.look_first == LookFirst::yes;
    return json;
}
Json written(const FenceOn& order) { return written(order.call); }
Json written(const FenceProbe& order) { return written(order.call); }
Json written(const FenceRehearse& order) { return written(order.call); }
Json written(const FenceGiveUp&) { return Json::object(); }
Json written(const FenceNotify& order) {
    return {{"program", order.program},
            {"environment", to_json(order.environment)},
            {"timeout_ms", ms(order.timeout)}};
}

Json written(const FenceStep& step) {
    return {{"step", presentable(step.step, step_bytes_max)},
            {"outcome", word(step.outcome)},
            {"took_ms", ms(step.took)},
            {"why", presentable(step.why, agent_why_bytes_max)}};
}

// ---- Reading ------------------------------------------------------------------------------------

AgentJobId read_id(JsonFields& fields) {
    return AgentJobId(fields.number("id", 1, agent_job_id_max));
}

AgentCall read_call(const Json& json, JsonFields& fields) {
    AgentCall call;
    // Taken as an object first, so that it counts as one field of the order.
    constexpr std::size_t device_fields = 4;
    if (!fields.object("device", device_fields).empty())
        call.device = read_device(json["device"], fields);
    else
        fields.refuse("its `device` is empty");
    call.node = fields.text("node", 1, fence_word_bytes_max);
    call.plug = fields.text("plug", 0, fence_word_bytes_max);
    call.timeout = fields.milliseconds("timeout_ms", fence_timeout_min, fence_timeout_max);
    return call;
}

void read(const Json& json, JsonFields& fields, FenceOff& order) {
    order.call = read_call(json, fields);
    order.look_first = fields.flag("look_first") ? LookFirst::yes : LookFirst::no;
}
void read(const Json& json, JsonFields& fields, FenceOn& order) {
    order.call = read_call(json, fields);
}
void read(const Json& json, JsonFields& fields, FenceProbe& order) {
    order.call = read_call(json, fields);
}
void read(const Json& json, JsonFields& fields, FenceRehearse& order) {
    order.call = read_call(json, fields);
}
void read(const Json&, JsonFields&, FenceGiveUp&) {}
void read(const Json&, JsonFields& fields, FenceNotify& order) {
    order.program = fields.text("program", 1, notify_program_bytes_max);
    order.environment =
        read_pairs(fields, "environment", notify_variables_max, notify_value_bytes_max);
    order.timeout = fields.milliseconds("timeout_ms", fence_timeout_min, fence_timeout_max);
}

template <std::size_t Kind = 0>
AgentJob order_of_kind(std::size_t kind) {
    if constexpr (Kind + 1 < std::variant_size_v<AgentJob>) {
        if (kind != Kind) return order_of_kind<Kind + 1>(kind);
    }
    return AgentJob(std::in_place_index<Kind>);
}

FenceStep read_step(const Json& json, JsonFields& outer) {
    JsonFields fields(json);
    FenceStep step;
    step.step = fields.text("step", 0, step_bytes_max);
    step.outcome = fields.choice<FenceStep::Outcome>("outcome");
    step.took = fields.milliseconds("took_ms", Duration::zero(), took_max);
    step.why = fields.text("why", 0, agent_why_bytes_max);
    const std::string mistake = fields.mistake();
    if (!mistake.empty()) outer.refuse("in one of its `steps`: " + mistake);
    return step;
}

}  // namespace

AgentJobId id_of(const AgentJob& order) {
    return std::visit([](const auto& body) { return body.id; }, order);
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

std::string to_text(const AgentJob& order) {
    Json json = std::visit([](const auto& body) { return written(body); }, order);
    json["order"] = orders[order.index()];
    json["id"] = id_of(order).value;
    return on_one_line(json);
}

std::string to_text(const AgentReport& answer) {
    Json steps = Json::array();
    const std::size_t told = std::min(answer.steps.size(), fence_steps_max);
    for (std::size_t i = 0; i < told; ++i) steps.push_back(written(answer.steps[i]));
    return on_one_line({{"id", answer.id.value},
                        {"answer", word(answer.answer)},
                        {"why", presentable(answer.why, agent_why_bytes_max)},
                        {"took_ms", ms(answer.took)},
                        {"steps", steps}});
}

tl::expected<AgentJob, std::string> parse_agent_job(std::string_view text) {
    const Json json = parsed_message(text);
    JsonFields fields(json);
    AgentJob order = order_of_kind(fields.choice("order", orders));
    std::visit(
        [&](auto& body) {
            body.id = read_id(fields);
            read(json, fields, body);
        },
        order);
    const std::string mistake = fields.mistake();
    if (!mistake.empty()) return tl::unexpected(mistake);
    return order;
}

tl::expected<AgentReport, std::string> parse_agent_report(std::string_view text) {
    const Json json = parsed_message(text);
    JsonFields fields(json);
    AgentReport answer;
    answer.id = read_id(fields);
    answer.answer = fields.choice<AgentOutcome>("answer");
    answer.why = fields.text("why", 0, agent_why_bytes_max);
    answer.took = fields.milliseconds("took_ms", Duration::zero(), took_max);
    const auto& steps = fields.list("steps", fence_steps_max);
    answer.steps.reserve(steps.size());
    for (const Json& step : steps) answer.steps.push_back(read_step(step, fields));
    const std::string mistake = fields.mistake();
    if (!mistake.empty()) return tl::unexpected(mistake);
    return answer;
}

}  // namespace inquest::wire
