#include "heartbeat/core/cluster/token_rules.hpp"

#include <algorithm>

namespace inquest {
namespace {

bool has_ever_invited(const ClusterState& state) {
    return !state.tombstones.empty() ||
           std::ranges::any_of(state.members, [](const AgreedMember& member) {
               return member.invitation != SecretDigest{};
           });
}

}  // namespace

void note_token(ClusterState& state) {
    if (state.level < 4) return;
    state.token_keys.clear();
    for (const AgreedKey& key : state.keys) state.token_keys.push_back(key.number);
}

void note_earlier_tokens(ClusterState& state) {
    if (has_ever_invited(state)) note_token(state);
    if (state.tombstones.empty() || state.keys.empty()) return;
    // The older key is about to go, and a removed node may not have got its notice yet.
    state.notice_key = state.key_waiting == KeyNumber{} ? state.keys.back() : state.keys.front();
}

void expire_invitations(ClusterState& state) {
    constexpr std::int64_t long_ago = 1;
    if (state.level < keyless_token_level) return;
    for (AgreedMember& member : state.members) {
        if (member.token_expires != 0) member.token_expires = long_ago;
    }
}

bool is_token_used(const AgreedMember& member) {
    return member.join_state == AgreedMember::JoinState::joined ||
           member.token_user != SecretDigest{};
}

bool token_holds_key(const ClusterState& state) {
    return state.level < 4 ? has_ever_invited(state) : !state.token_keys.empty();
}

bool has_expired_invitation(const AgreedMember& member, std::int64_t wall_seconds) {
    return member.join_state == AgreedMember::JoinState::invited && member.token_expires != 0 &&
           wall_seconds >= member.token_expires;
}

bool has_open_invitation(const ClusterState& state, std::int64_t wall_seconds) {
    return std::ranges::any_of(state.members, [&](const AgreedMember& member) {
        return member.join_state == AgreedMember::JoinState::invited &&
               !has_expired_invitation(member, wall_seconds - token_grace_seconds);
    });
}

}  // namespace inquest
