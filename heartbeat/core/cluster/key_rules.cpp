#include "heartbeat/core/cluster/key_rules.hpp"

#include "heartbeat/core/cluster/token_rules.hpp"

#include <algorithm>
#include <utility>

namespace inquest {
namespace {

using Refusal = EntryRefusal;

}  // namespace

EntryRefusal add_key(ClusterState& state, const AgreedKey& added) {
    const auto same = [&](const AgreedKey& key) {
        return key.number == added.number || key.key == added.key;
    };
    if (added.number == KeyNumber{}) return Refusal::malformed;
    if (std::any_of(state.keys.begin(), state.keys.end(), same)) return Refusal::key_taken;
    state.keys.resize(std::min<std::size_t>(state.keys.size(), 1));
    std::erase_if(state.token_keys, [&](KeyNumber held) {
        return state.keys.empty() || held != state.keys.front().number;
    });
    state.keys.push_back(added);
    expire_invitations(state);
    state.key_waiting = state.keys.size() > 1 ? added.number : KeyNumber{};
    return Refusal::none;
}

EntryRefusal add_waiting_key(ClusterState& state, const KeyAdded& added) {
    return state.key_waiting == KeyNumber{} ? add_key(state, added.key) : Refusal::key_in_use;
}

EntryRefusal activate_key(ClusterState& state, const KeyTakesOver& taking) {
    if (state.keys.empty() || taking.number == KeyNumber{}) return Refusal::no_key;
    if (state.keys.front().number == taking.number) return Refusal::already;
    if (state.key_waiting != taking.number) return Refusal::no_key;
    std::swap(state.keys[0], state.keys[1]);
    state.key_waiting = {};
    return Refusal::none;
}

}  // namespace inquest
