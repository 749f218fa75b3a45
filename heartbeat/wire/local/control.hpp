// The requests that `inquest` sends to `inquestd` over the control socket, and the error reply.
//
// One SOCK_SEQPACKET message is one JSON object. Parsing is strict, so a misspelt field gives an
// error and is never ignored. A parsed Request has every field that its verb needs and no other.
// The types of the other replies are in heartbeat/api.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/base/words.hpp"
#include "heartbeat/wire/bytes/keys.hpp"
#include "heartbeat/wire/local/change.hpp"
#include "heartbeat/wire/local/recovery.hpp"

#include <tl/expected.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace inquest::wire {

/// A request longer than this is refused unread.
inline constexpr std::size_t request_bytes_max = 64 * 1024;

/// The longest time for which a change may be awaited.
inline constexpr Duration within_max = std::chrono::hours(24);
/// The longest name of a node or a person that a request may carry, in bytes.
inline constexpr std::size_t request_name_bytes_max = 64;

/// Follows the last event if the client does not ask for future ones.
inline constexpr std::string_view end_of_events = R"({"end":true})";

/// How far back events can be requested: a hundred years, which a Duration holds safely.
inline constexpr Duration since_max = std::chrono::hours(24 * 36525);

enum class Verb : std::uint8_t {
    status,
    paths,
    explain,
    events,
    doctor,
    ledger,         ///< the agreed state, the members, and their progress
    ask,            ///< have the cluster agree on `change`
    handling,       ///< the progress of `request`
    token,          ///< the invitation token of `node`; needs its secret
    state_text,     ///< the agreed configuration as cluster.toml
    backup,         ///< the agreed state without secrets (ledger_backup.hpp)
    recover,        ///< an administrator gives up the lost majority: `recovery`
    vms,            ///< the guarded VMs, their states, and each node's capacity
    domain,         ///< the definition with which the local VM `vm` would be guarded
    override_veto,  ///< `user` confirms that `vm`, owned here, runs nowhere else
    health,         ///< the counters for monitoring
    fit,            ///< whether `vm` can move to `node`, and whether that takes a restart
    drain,          ///< where the VMs of `node` would go, and which ones would return to it
    probe,          ///< have all members probe their failing fence devices again
    findings,       ///< what each host has found on itself, since when, and what is muted
    checked,        ///< `inquest doctor` has checked this host, and found `findings`
};

constexpr std::string_view word(Verb verb) {
    switch (verb) {
        case Verb::status: return "status";
        case Verb::paths: return "paths";
        case Verb::explain: return "explain";
        case Verb::events: return "events";
        case Verb::doctor: return "doctor";
        case Verb::ledger: return "ledger";
        case Verb::ask: return "ask";
        case Verb::handling: return "handling";
        case Verb::token: return "token";
        case Verb::state_text: return "state-text";
        case Verb::backup: return "backup";
        case Verb::recover: return "recover";
        case Verb::vms: return "vms";
        case Verb::domain: return "domain";
        case Verb::override_veto: return "override-veto";
        case Verb::health: return "health";
        case Verb::fit: return "fit";
        case Verb::drain: return "drain";
        case Verb::probe: return "probe";
        case Verb::findings: return "findings";
        case Verb::checked: return "checked";
    }
    return "?";
}
inline constexpr std::size_t verbs = word_count<Verb>();

/// True if a client without the right to change anything may use the verb.
constexpr bool is_read_only(Verb verb) {
    switch (verb) {
        case Verb::status:
        case Verb::paths:
        case Verb::explain:
        case Verb::events:
        case Verb::vms:
        case Verb::fit:
        case Verb::drain:
        case Verb::doctor:
        case Verb::findings:
        case Verb::state_text:  // the settings of cluster.toml, which every user can read
        case Verb::health: return true;
        case Verb::ledger:
        case Verb::ask:
        case Verb::handling:
        case Verb::token:
        case Verb::backup:
        case Verb::recover:
        case Verb::domain:
        case Verb::probe:
        case Verb::checked:
        case Verb::override_veto: return false;
    }
    return false;
}

enum class Follow : std::uint8_t { no, yes };

/// What the CLI's process exits with.
enum class Exit : std::uint8_t {
    healthy = 0,
    failed = 1,
    usage = 2,
    degraded = 3,
    no_quorum = 4,
    not_permitted = 5,
};

struct Request {
    Verb verb = Verb::status;
    std::string node;  ///< explain, token, fit, drain; for explain also a VM
    std::optional<Duration>
        since;                   ///< events: only those at most this old, in whole ms, 0..since_max
    Follow follow = Follow::no;  ///< events: stay and report what happens from now on
    std::optional<Change> change;           ///< ask
    std::optional<Duration> within;         ///< ask: give up then; whole ms, 0..within_max
    RequestId request;                      ///< handling
    std::optional<Secret> secret;           ///< token
    std::optional<RecoveryOrder> recovery;  ///< recover
    std::string vm;                         ///< domain, override_veto, fit: its name
    std::string user;                       ///< override_veto
    std::string findings{};                 ///< checked: an api::HostReport, as JSON

    friend bool operator==(const Request&, const Request&) = default;
};

/// An error in three parts, as printed on stderr: `inquest: what: why: what to do`.
struct ErrorMessage {
    std::string what;
    std::string why;
    std::string remedy;

    friend bool operator==(const ErrorMessage&, const ErrorMessage&) = default;
};

struct ErrorReply {
    ErrorMessage error;
    Exit exit = Exit::failed;

    friend bool operator==(const ErrorReply&, const ErrorReply&) = default;
};

/// A request's number as people and JSON carry it: 16 hexadecimal digits.
std::string to_text(RequestId request);

/// The request in `text`, or what is wrong with it. Never throws; bounded by request_bytes_max.
tl::expected<Request, ErrorMessage> parse_request(std::string_view text);

/// The request as JSON on one line; parse_request takes it back unchanged.
std::string to_text(const Request& request);

/// `{"error":{"what":..,"why":..,"remedy":..},"exit":N}`. Bytes that are not UTF-8 are replaced.
std::string to_text(const ErrorReply& reply);

/// The error reply in `text`; nothing if the text is another reply.
std::optional<ErrorReply> parse_error_reply(std::string_view text);

}  // namespace inquest::wire
