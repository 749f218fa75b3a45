// A fence agent's metadata, secrets file and output, and the removal of secrets from texts.
#include "fence/agent_call.hpp"
#include "fence/agent_metadata.hpp"
#include "fence/ipmi_call.hpp"
#include "fence/output_keep.hpp"
#include "fence/secrets_file.hpp"
#include "heartbeat/cli/text/redaction.hpp"
#include "tests/fuzz/formats.hpp"

namespace inquest::fuzz {
namespace {

constexpr const char* password = "Tr0ub4dor&3";

void check_metadata(Input input) {
    const auto metadata = fence::parse_metadata(input);
    if (!metadata) return INQUEST_ASSERT(!metadata.error().empty());
    INQUEST_ASSERT(!metadata->actions.empty());
    for (const auto& parameter : metadata->parameters)
        INQUEST_ASSERT(metadata->find(metadata->today(parameter.name)) != nullptr);
}

/// No file can add a line of its own to the agent's input, such as another action.
void check_secrets(Input input) {
    const auto secrets = fence::parse_secrets(input);
    if (!secrets) return INQUEST_ASSERT(!secrets.error().empty() && !has_control(secrets.error()));
    for (const FenceOption& pair : secrets->pairs())
        INQUEST_ASSERT(!fence::is_reserved(pair.name) && !has_control(pair.name + pair.value));
    const auto saved = fence::parse_secrets(with_crlf(input));
    INQUEST_ASSERT(saved && saved->pairs() == secrets->pairs());
    wire::AgentCall call;
    call.device.agent = "fence_ipmilan";
    if (const auto login = fence::identity_call(call, secrets->pairs()))
        INQUEST_ASSERT(login->input.empty() || std::ranges::count(login->arguments, "-f") > 0);
}

/// The agent prints the password in the place of the first form feed.
void check_output(Input input) {
    const auto [before, after] = split(input, '\f');
    fence::OutputKeep kept(256, 256);
    for (const Input part : {before, Input(password), after}) kept.add(part);
    INQUEST_ASSERT(kept.without({password}).find(password) == Input::npos);
    const fence::ProcessEnd end{
        .number = 1, .output = std::string(before), .error = std::string(after)};
    INQUEST_ASSERT(agent_status(end) == fence::AgentStatus::unclear);
    INQUEST_ASSERT(agent_status(fence::ProcessEnd{.output = end.output}) !=
                   fence::AgentStatus::off);
    INQUEST_ASSERT(described("status", end).find('\n') == Input::npos);
}

/// A secrets file, a form feed, a text for `inquest bundle`.
void check_redaction(Input input) {
    const auto [file, log] = split(input, '\f');
    cli::Redaction redaction;
    redaction.learn_values(std::string(file) + "\npassword=" + password);
    INQUEST_ASSERT(redaction.apply(std::string(log) + password).find(password) == Input::npos);
}

constexpr Format formats[]{
    {"metadata", check_metadata},
    {"secrets", check_secrets},
    {"output", check_output},
    {"redaction", check_redaction},
};

}  // namespace
}  // namespace inquest::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    return inquest::fuzz::check_format(inquest::fuzz::formats, data, size);
}
