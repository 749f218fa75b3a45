// inquest join: this bare node becomes the member that a token invites.
//
// A join that is not finished takes a newer token of the same member: it begins with that again.
//
// Steps, after each of which the command may be killed and given again:
//   1. STATE/begin is written: "join", the member's number, and the secret
//   2. cluster.toml and node.toml, from the token
//   3. cluster.keys, from the coordinator (fetch_keys.cpp)
//   4. inquestd starts: it makes a blank ledger.db, then STATE/member, follows the ledger, shows
//      the secret when it sees its own invitation, and removes STATE/begin when it is a member
//   5. the checks are shown until then
#include "heartbeat/base/trimmed.hpp"
#include "heartbeat/cli/client/becoming_member.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/client/daemon_process.hpp"
#include "heartbeat/cli/client/waiting.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/config/agreed.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/core/settings/duration_text.hpp"
#include "heartbeat/wire/bus/join_token.hpp"
#include "heartbeat/wire/bytes/binary_text.hpp"
#include "heartbeat/wire/bytes/keys.hpp"

#include <array>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <poll.h>
#include <string_view>
#include <unistd.h>

namespace inquest::cli {
namespace {

constexpr const char* not_joined = "this node does not join";

tl::unexpected<wire::ErrorMessage> join_refusal(std::string why, std::string remedy) {
    return tl::unexpected(wire::ErrorMessage{not_joined, std::move(why), std::move(remedy)});
}

/// At most one byte more than a token can have.
std::string read_stream(std::istream& in) {
    std::string text(wire::token_text_max + 1, '\0');
    in.read(text.data(), static_cast<std::streamsize>(text.size()));
    text.resize(static_cast<std::size_t>(in.gcount()));
    return text;
}

/// After a line that leaves the token incomplete. A person gets the time to press Enter behind the
/// last line of a wrapped one.
bool awaits_more_lines(bool is_person, std::string_view last_line) {
    constexpr int pause_ms = 2000;
    pollfd input{STDIN_FILENO, POLLIN, 0};
    if (::poll(&input, 1, pause_ms) != 0) return true;
    if (!is_person || trimmed(last_line).empty()) return false;
    say("\npaste the rest, if any, and press Enter\n");
    return true;
}

/// Ends with the token's last line: whoever pastes it need not know how to end a terminal's input.
tl::expected<std::string, wire::ErrorMessage> read_pasted(const std::string& timeout) {
    const bool is_person = ::isatty(STDIN_FILENO) == 1;
    if (is_person) say("paste the token, then press Enter\n");
    const Waiting waiting(timeout);
    std::string text;
    while (text.size() <= wire::token_text_max) {
        const auto left = std::chrono::ceil<std::chrono::milliseconds>(waiting.left());
        pollfd input{STDIN_FILENO, POLLIN, 0};
        if (left.count() <= 0 || ::poll(&input, 1, static_cast<int>(left.count())) == 0)
            return join_refusal(
                "no token arrived on standard input within " + timeout,
                "give the file that `inquest invite` wrote, or the token and a new line");
        std::array<char, 4096> part{};
        const ssize_t length = ::read(STDIN_FILENO, part.data(), part.size());
        if (length < 0 && errno == EINTR) continue;
        if (length <= 0) break;
        const std::string_view arrived(part.data(), static_cast<std::size_t>(length));
        text += arrived;
        if (text.find_first_not_of(" \t\r\n") == std::string::npos) text.clear();
        if (text.empty() || arrived.find('\n') == std::string_view::npos) continue;
        if (wire::decode_token(text) || !awaits_more_lines(is_person, arrived)) break;
    }
    return text;
}

tl::expected<std::string, wire::ErrorMessage> read_text(const std::string& file,
                                                        const std::string& timeout) {
    if (file == "-") return read_pasted(timeout);
    std::ifstream in(file, std::ios::binary);
    if (!in && file.starts_with("inquest-join-"))
        return join_refusal(
            "the token is on the command line, where other users can read it",
            "run `inquest invite` again, and give the new token in a file, or with -");
    if (!in)
        return join_refusal(file + " cannot be read",
                            "give the file that `inquest invite` wrote, or -");
    return read_stream(in);
}

std::string refusal(wire::TokenRefusal reason) {
    switch (reason) {
        case wire::TokenRefusal::no_token: return "that is not a token of `inquest invite`";
        case wire::TokenRefusal::version: return "the token is from another version of Inquest";
        case wire::TokenRefusal::truncated:
            return "the token was truncated or changed on its way here";
        case wire::TokenRefusal::malformed: return "the token is intact but invalid";
        case wire::TokenRefusal::outdated:
            return "the token is from release 0.5 or before, and holds the cluster's keys";
    }
    return "?";
}

Duration since(std::int64_t seconds) {
    const auto now = std::chrono::duration_cast<std::chrono::seconds>(
        std::chrono::system_clock::now().time_since_epoch());
    return now - std::chrono::seconds(seconds);
}

tl::expected<wire::JoinToken, wire::ErrorMessage> token_of(const Command& command) {
    auto text = read_text(command.life.file, command.life.timeout);
    if (!text) return tl::unexpected(text.error());
    auto token = wire::decode_token(*text);
    wire::wipe(*text);
    if (!token && token.error() == wire::TokenRefusal::outdated)
        return join_refusal(refusal(token.error()),
                            "upgrade all members, and run `inquest invite` again for a new token");
    if (!token)
        return join_refusal(
            refusal(token.error()),
            "copy it again, into a file with no other text, or run `inquest invite` "
            "again for a new one");
    return std::move(*token);
}

/// As this very member: one that was removed and invited anew has another number.
bool has_joined(const Traces& found, const wire::JoinToken& token) {
    return found.member && !found.removed && found.self == token.member &&
           found.cluster == token.cluster.name &&
           found.node == token.cluster.member(token.member)->name;
}

/// Behind "join": the member's number.
std::string begin_head(const wire::JoinToken& token) {
    return "join " + std::to_string(token.member.value) + " ";
}

/// A join of this member was begun with another token, and is not finished.
bool has_newer_token(const Traces& found, const wire::JoinToken& token) {
    return found.begun == Traces::Begun::joining && !found.removed &&
           found.begin_text.starts_with(begin_head(token)) &&
           found.begin_text != begin_head(token) + wire::hex(token.secret) &&
           (found.cluster.empty() || found.cluster == token.cluster.name);
}

NodeFiles files_of(const wire::JoinToken& token, const std::vector<PlacedDevice>& devices) {
    return {.begin = begin_head(token) + wire::hex(token.secret) + "\n",
            .keys = "",
            .cluster = config::render(token.cluster),
            .node = node_toml(token.cluster.member(token.member)->name, devices)};
}

}  // namespace

wire::Exit run_join(const Command& command) {
    const auto token = token_of(command);
    if (!token) return refused({token.error(), wire::Exit::failed});
    wire::Exit exit = begin_join(command, *token);
    if (exit == wire::Exit::healthy) exit = fetch_keys(command);
    if (exit != wire::Exit::healthy) return exit;
    return become_member(command, wire::hex(token->cluster.uuid));
}

wire::Exit begin_join(const Command& command, const wire::JoinToken& token) {
    const Traces found = traces(folders(command));
    const bool begins_again = has_newer_token(found, token);
    if (!begins_again && has_joined(found, token)) return wire::Exit::healthy;
    if (const auto why = occupied(found, Traces::Begun::joining); why && !begins_again)
        return refused({*why, wire::Exit::failed});
    if (const Duration late = since(token.expires_seconds); late > Duration::zero())
        return refused(not_joined, "the token expired " + text(late) + " ago by this node's clock",
                       "check the clock, or run `inquest invite` again for a new token");
    const auto devices = parse_devices(command.life.devices);
    if (!devices)
        return refused(not_joined, "--device: " + devices.error(), "see `inquest join --help`",
                       wire::Exit::usage);
    NodeFiles files = files_of(token, *devices);
    if (const auto error = complaints_of(files))
        return refused(not_joined, error->message,
                       "that is the token of " + token.cluster.member(token.member)->name +
                           ": if this is another node, use its own token; otherwise give it the "
                           "addresses that it was invited with, or invite it again");
    if (begins_again) {
        Waiting waiting(command.life.timeout);
        if (const auto stopped = stop_daemon(folders(command), waiting); !stopped)
            return refused(stopped.error());
    }
    name_interfaces(files);
    if (found.begin_text + "\n" != files.begin) {
        // Any keys here are those of another token or cluster.
        std::error_code ignored;
        std::filesystem::remove(config::keys_path(command.etc), ignored);
    }
    const auto written = write_node_files(folders(command), files);
    return written ? wire::Exit::healthy : refused({written.error(), wire::Exit::failed});
}

}  // namespace inquest::cli
