// The state that one part of the card's thread keeps for each configured peer.
#pragma once

#include "rdma/card_line.hpp"

#include <algorithm>
#include <list>

namespace inquest::rdma {

/// `State` is an aggregate whose first member is `CardPeer peer`.
template <typename State>
class PeerList {
 public:
    /// A peer whose address has changed starts with a new state.
    void update_from(const CardPeers& wanted) {
        all_.remove_if([&](const State& state) {
            return std::find(wanted.begin(), wanted.end(), state.peer) == wanted.end();
        });
        for (const CardPeer& peer : wanted) {
            if (find(peer.id) == nullptr) all_.push_back(State{peer});
        }
    }

    State* find(MemberId id) {
        const auto found = std::find_if(all_.begin(), all_.end(),
                                        [&](const State& state) { return state.peer.id == id; });
        return found == all_.end() ? nullptr : &*found;
    }

    auto begin() { return all_.begin(); }
    auto end() { return all_.end(); }

 private:
    std::list<State> all_;
};

}  // namespace inquest::rdma
