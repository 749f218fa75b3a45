// A node that joins gets the cluster's keys from the coordinator (wire/bus/key_exchange.hpp).
//
// STATE/join-seed is durable before the first request. The token then belongs to that seed, so an
// interrupted command can ask again, and no other machine can.
#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/trimmed.hpp"
#include "heartbeat/cli/client/becoming_member.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/client/waiting.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/paths/socket_path.hpp"
#include "heartbeat/wire/bus/agreed_keys.hpp"
#include "heartbeat/wire/bus/key_exchange.hpp"
#include "heartbeat/wire/bytes/binary_text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <chrono>
#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace inquest::cli {
namespace {

using KeyOutcome = wire::KeyReply::Outcome;

/// The reply `unknown` is not authentic, so a real coordinator gets this long to say otherwise.
constexpr Duration unknown_token_patience = std::chrono::seconds(2);

tl::unexpected<wire::ErrorReply> keys_refusal(std::string why, std::string remedy) {
    return tl::unexpected(wire::ErrorReply{
        {"this node does not join", std::move(why), std::move(remedy)}, wire::Exit::failed});
}

/// Asks all members on all IP paths. It uses the ports of the heartbeats, which firewalls admit.
class KeyClient {
 public:
    KeyClient(const config::HostConfig& host, const wire::Secret& secret,
              const wire::JoinSeed& seed)
        : request_{wire::cluster_tag(host.cluster.name), host.self, wire::public_key_of(seed)},
          invitation_(wire::digest(secret)),
          seed_(seed) {
        for (const config::Endpoint& own : host.endpoints) {
            const PathConfig& path = host.cluster.paths[own.path.value];
            if (own.member == host.self && is_ip(path.kind) && path.admin == Switched::on)
                add_route(host, own);
        }
    }

    /// Returns the replies that have arrived, and sends the request again.
    std::vector<wire::KeyReply> exchange(const Clocks& clocks) {
        std::vector<wire::KeyReply> replies;
        const auto take = [&](std::span<const std::byte> bytes, const paths::Endpoint&, Instant) {
            if (auto reply = wire::decode_key_reply(bytes, request_, invitation_, seed_))
                replies.push_back(std::move(*reply));
        };
        socket_error_.clear();
        for (Route& route : routes_) {
            paths::SocketPath& socket = route.socket;
            if (const auto opened = socket.is_open() ? Result<void>{} : socket.open(clocks.now);
                !opened)
                socket_error_ = " (" + paths::complaint(socket.options(), opened.error()) + ")";
            socket.drain(clocks, take);
            socket.send(encode(request_, invitation_), route.members);
        }
        return replies;
    }

    std::string awaited_answer() const {
        return fmt::format("a member to answer at UDP port {}{}", fmt::join(ports_, " or "),
                           socket_error_);
    }

 private:
    struct Route {
        paths::SocketPath socket;
        std::vector<paths::Endpoint> members;
    };

    void add_route(const config::HostConfig& host, const config::Endpoint& own) {
        const std::uint16_t port = host.ports[own.path.value];
        Route route{
            paths::SocketPath({host.interfaces[own.path.value].name, own.address.text, port}), {}};
        for (const config::Endpoint& other : host.endpoints) {
            if (other.path != own.path || other.member == host.self) continue;
            if (const auto endpoint = paths::Endpoint::parse(other.address.text, port))
                route.members.push_back(*endpoint);
        }
        routes_.push_back(std::move(route));
        ports_.insert(port);
    }

    wire::KeyRequest request_;
    SecretDigest invitation_;
    wire::JoinSeed seed_;
    std::vector<Route> routes_;
    std::set<std::uint16_t> ports_;
    std::string socket_error_;
};

Or<wire::KeyReply> await_decision(KeyClient client, Waiting waiting) {
    bool is_answered = false;
    std::optional<Instant> unknown_since;
    do {
        const Clocks clocks = read_clocks();
        for (wire::KeyReply& reply : client.exchange(clocks)) {
            is_answered = true;
            if (reply.outcome == KeyOutcome::pending) continue;
            if (reply.outcome != KeyOutcome::unknown) return std::move(reply);
            if (!unknown_since) unknown_since = clocks.now;
            if (clocks.now - *unknown_since >= unknown_token_patience) return std::move(reply);
        }
    } while (waiting.goes_on(is_answered ? "the coordinator to accept the token"
                                         : client.awaited_answer()));
    return tl::unexpected(waiting.ended(
        "this node has not got the cluster's keys",
        is_answered ? "see `inquest status` on a member, and run the same command again"
                    : "check the addresses, cables and firewalls, and run the same command again",
        is_answered ? wire::Exit::no_quorum : wire::Exit::failed));
}

Or<std::vector<AgreedKey>> keys_in(const wire::KeyReply& reply, const std::string& node) {
    const std::string invite =
        "run the same `inquest invite` again on a member, and join with the new token";
    switch (reply.outcome) {
        case KeyOutcome::granted: return reply.keys;
        case KeyOutcome::used:
            return keys_refusal("the token was used before, by another machine or before a reset",
                                "run `inquest remove " + node +
                                    "` on a member, which changes the key, and invite it again");
        case KeyOutcome::expired:
            return keys_refusal(
                "the token has expired, or the cluster has changed its keys since it was made",
                invite);
        case KeyOutcome::pending:
        case KeyOutcome::unknown: break;
    }
    return keys_refusal("its token was replaced or withdrawn",
                        "join with the newest token, or " + invite);
}

Or<wire::JoinSeed> durable_seed(const std::filesystem::path& file) {
    const auto kept = wire::from_hex<wire::JoinSeed>(trimmed(files::read_start(file).value_or("")));
    const wire::JoinSeed seed = kept ? *kept : wire::draw_join_seed();
    if (const auto written = write_file({file, wire::hex(seed) + "\n", Readers::owner}); !written)
        return tl::unexpected(wire::ErrorReply{written.error(), wire::Exit::failed});
    return seed;
}

/// `begin`: the line of STATE/begin, which ends with the token's secret.
Or<std::vector<AgreedKey>> request_keys(const Command& command, const std::string& begin) {
    const auto host = config::read_folder(command.etc);
    const auto secret = wire::from_hex<wire::Secret>(begin.substr(begin.rfind(' ') + 1));
    if (!host || !secret)
        return keys_refusal("the files of its unfinished join are incomplete",
                            "join with the token again");
    const Or<wire::JoinSeed> seed = durable_seed(command.state / "join-seed");
    if (!seed) return tl::unexpected(seed.error());
    const Or<wire::KeyReply> reply =
        await_decision(KeyClient(*host, *secret, *seed), Waiting(command.life.timeout));
    if (!reply) return tl::unexpected(reply.error());
    return keys_in(*reply, host->member(host->self).name);
}

}  // namespace

wire::Exit fetch_keys(const Command& command) {
    const Traces found = traces(folders(command));
    const std::filesystem::path file = config::keys_path(command.etc);
    std::error_code ignored;
    if (found.begun != Traces::Begun::joining || std::filesystem::exists(file, ignored))
        return wire::Exit::healthy;
    const Or<std::vector<AgreedKey>> keys = request_keys(command, found.begin_text);
    if (!keys) return refused(keys.error());
    NewFile fetched{file, wire::keys_text(*keys), Readers::owner};
    const auto written = write_file(fetched);
    wire::wipe(fetched.text);
    return written ? wire::Exit::healthy : refused({written.error(), wire::Exit::failed});
}

}  // namespace inquest::cli
