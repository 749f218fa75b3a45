#include "heartbeat/daemon/membership/key_requests.hpp"

#include "heartbeat/core/cluster/token_rules.hpp"
#include "heartbeat/daemon/host/wall_time.hpp"
#include "heartbeat/wire/bytes/seal.hpp"

#include <chrono>

namespace inquest::daemon {

wire::KeyReply::Outcome judge_token(const AgreedMember& member, const SecretDigest& user,
                                    std::int64_t wall_seconds) {
    using Outcome = wire::KeyReply::Outcome;
    const bool is_user = member.token_user == user;
    if (!is_user && is_token_used(member)) return Outcome::used;
    if (wall_seconds >= member.token_expires) return Outcome::expired;
    return is_user ? Outcome::granted : Outcome::pending;
}

wire::Bytes KeyRequests::answer(std::span<const std::byte> datagram, PathId path, Instant now) {
    using Outcome = wire::KeyReply::Outcome;
    const ClusterState& state = port_.state();
    const auto request = wire::decode_key_request(datagram);
    if (!request || state.level < keyless_token_level ||
        request->cluster != wire::cluster_tag(state.name))
        return {};
    const bool decides = port_.agreement().coordinates() && port_.agreement().is_caught_up();
    const AgreedMember* member = state.member(request->member);
    if (member == nullptr || member->invitation == SecretDigest{} ||
        !wire::is_signed_with(datagram, member->invitation)) {
        if (!decides || !may_answer(no_member_id, path, now)) return {};
        return encode(wire::KeyReply{Outcome::unknown}, *request, {});
    }
    if (!may_answer(member->id, path, now)) return {};
    if (!decides) return encode(wire::KeyReply{Outcome::pending}, *request, member->invitation);
    const SecretDigest user = wire::seal_of(request->public_key);
    wire::KeyReply reply{judge_token(*member, user, wall_seconds())};
    if (reply.outcome == Outcome::granted) reply.keys = state.keys;
    if (reply.outcome == Outcome::pending && !open_)
        due_ = TokenUsed{member->id, member->invitation, user};
    return encode(reply, *request, member->invitation);
}

/// A flood of recorded or forged requests must cost no heartbeat, and must not be reflected.
bool KeyRequests::may_answer(MemberId member, PathId path, Instant now) {
    if (now >= round_ends_) {
        round_ends_ = now + std::chrono::milliseconds(50);
        answered_.clear();
    }
    return answered_.emplace(member, path).second;
}

void KeyRequests::submit_next() {
    if (const auto used = std::exchange(due_, std::nullopt))
        port_.ask_tracked(open_, *used, own_request_time);
}

void KeyRequests::take(const agreement::Answered& answered) {
    if (answered.request == open_) open_.reset();
}

}  // namespace inquest::daemon
