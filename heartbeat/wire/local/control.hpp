// Local messages: what `inquest` asks `inquestd` over the control socket, and how a refusal reads.
//
// One SOCK_SEQPACKET message is one JSON object. A request is strict in both directions, so that a
// misspelt field is an answer and not a surprise. Replies that show the cluster's state are built
// by the daemon and drawn by the CLI; only the refusal has a form of its own here.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/base/words.hpp"
#include "heartbeat/wire/bus/join_token.hpp"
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

/// No change is waited for longer than that.
inline constexpr Duration within_max = std::chrono::hours(24);
/// The longest name of a node or a person that a request may carry, in bytes.
inline constexpr std::size_t request_name_bytes_max = 64;

/// The message behind the last event, where nobody follows what is yet to happen.
inline constexpr std::string_view end_of_events = R"({"end":true})";

/// The furthest look back that a Duration holds with room to spare: a hundred years.
inline constexpr Duration since_max = std::chrono::hours(24 * 36525);

enum class Verb : std::uint8_t {
    status,
    paths,
    explain,
    events,
    doctor,
    ledger,         ///< what is agreed, who agrees, and how far it is
    ask,            ///< please have the cluster agree on `change`
    handling,       ///< what has become of `request`
    token,          ///< the token of the invitation of `node`, to whoever shows its secret
    state_text,     ///< the agreed configuration as cluster.toml
    backup,         ///< all that is agreed, without secrets, as wire/bus/ledger_backup.hpp has it
    recover,        ///< a person gives up the lost majority: `recovery`
    vms,            ///< the guarded VMs, how they fare, and what room each node has
    domain,         ///< a VM of this node's hypervisor, `vm`: what it would be guarded with
    override_veto,  ///< `person` has seen that `vm`, which this node owns, runs nowhere else
    health,         ///< what is counted for machines to watch
    fit,            ///< whether `vm` can move to `node`, and whether that takes a restart
    drain,          ///< where the VMs of `node` would go, and which ones would return to it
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
    }
    return "?";
}
inline constexpr std::size_t verbs = word_count<Verb>();

/// Does it only look at what the cluster does? Whoever may not change anything may ask it.
constexpr bool is_read_only(Verb verb) {
    switch (verb) {
        case Verb::status:
        case Verb::paths:
        case Verb::explain:
        case Verb::events:
        case Verb::vms:
        case Verb::fit:
        case Verb::drain:
        case Verb::health: return true;
        case Verb::doctor:
        case Verb::ledger:
        case Verb::ask:
        case Verb::handling:
        case Verb::token:
        case Verb::state_text:
        case Verb::backup:
        case Verb::recover:
        case Verb::domain:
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
    std::string person;                     ///< override_veto

    friend bool operator==(const Request&, const Request&) = default;
};

/// A refusal in three parts, as it stands on stderr: `inquest: what: why: what to do`.
struct Complaint {
    std::string what;
    std::string why;
    std::string remedy;

    friend bool operator==(const Complaint&, const Complaint&) = default;
};

struct ErrorReply {
    Complaint error;
    Exit exit = Exit::failed;

    friend bool operator==(const ErrorReply&, const ErrorReply&) = default;
};

/// A request's number as people and JSON carry it: 16 hexadecimal digits.
std::string to_text(RequestId request);

/// The request in `text`, or what is wrong with it. Never throws; bounded by request_bytes_max.
tl::expected<Request, Complaint> parse_request(std::string_view text);

/// The request as JSON on one line; parse_request takes it back unchanged.
std::string to_text(const Request& request);

/// `{"error":{"what":..,"why":..,"remedy":..},"exit":N}`. Bytes that are not UTF-8 are replaced.
std::string to_text(const ErrorReply& reply);

/// The refusal in `text`; nothing where the text is some other reply.
std::optional<ErrorReply> parse_error_reply(std::string_view text);

}  // namespace inquest::wire
