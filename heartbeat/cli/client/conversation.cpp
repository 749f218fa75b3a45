#include "heartbeat/cli/client/conversation.hpp"

#include "heartbeat/cli/client/terminal.hpp"

#include <cstdio>
#include <utility>

namespace inquest::cli {

void print(std::string_view text) { print_unfiltered(terminal_text(text)); }

void say(std::string_view text) { std::fputs(terminal_text(text).c_str(), stderr); }

std::string refusal_text(const wire::ErrorReply& refusal) {
    std::string text = "inquest";
    for (const std::string& part : {refusal.error.what, refusal.error.why, refusal.error.remedy}) {
        if (!part.empty()) text += ": " + clean(part);
    }
    return text + "\n";
}

wire::Exit refused(const wire::ErrorReply& refusal) {
    const std::string text = refusal_text(refusal);
    say(error_line(text.substr(0, text.size() - 1)));
    // A daemon that refuses and calls that healthy is not believed.
    return refusal.exit == wire::Exit::healthy ? wire::Exit::failed : refusal.exit;
}

wire::Exit refused(std::string what, std::string why, std::string remedy, wire::Exit exit) {
    return refused(wire::ErrorReply{{std::move(what), std::move(why), std::move(remedy)}, exit});
}

Or<Json> receive(Client& client, Client::Wait wait) {
    const Or<std::string> text = client.receive(wait);
    if (!text) return tl::unexpected(text.error());
    auto json = parse_reply(*text);
    if (!json) return tl::unexpected(api::invalid_reply());
    return std::move(*json);
}

Or<Json> ask(const std::filesystem::path& run, const wire::Request& request) {
    Or<Client> client = api::send_request(run, request);
    if (!client) return tl::unexpected(client.error());
    return receive(*client, Client::Wait::bounded);
}

std::string vm_json(const api::Answer<api::Vms>& reply, const api::Vm& vm) {
    const Json whole = parse_reply(reply.json).value_or(Json());
    const Json& all = list_of(whole, "vms");
    const auto place = static_cast<std::size_t>(&vm - reply.vms.data());
    return place < all.size() ? line(all[place]) : api::to_json(vm);
}

}  // namespace inquest::cli
