#include "vmguard/peer_tests.hpp"

#include <algorithm>
#include <chrono>

namespace inquest::vmguard {
namespace {

constexpr Duration good_peer_tested_each = std::chrono::minutes(5);
constexpr Duration bad_peer_tested_each = std::chrono::seconds(15);

}  // namespace

void PeerTests::update_from(const wire::DesiredState& desired) {
    const bool owns =
        std::any_of(desired.vms.begin(), desired.vms.end(), [](const wire::DesiredVm& vm) {
            return vm.goal == wire::VmGoal::run || vm.goal == wire::VmGoal::leave;
        });
    std::map<std::string, Test> kept;
    for (const wire::MigrationPeer& peer : desired.peers) {
        if (!owns) break;
        kept.insert(tests_.extract(peer.node));
        kept[peer.node].peer = peer;
    }
    tests_ = std::move(kept);
}

std::vector<wire::MigrationPeer> PeerTests::begin_due(Instant now) {
    std::vector<wire::MigrationPeer> due;
    for (auto& [node, test] : tests_) {
        if (test.is_running || (now < test.due && test.tested == test.peer)) continue;
        test.is_running = true;
        due.push_back(test.peer);
    }
    return due;
}

void PeerTests::finish(const wire::MigrationPeer& peer, const std::optional<Error>& error,
                       Instant now) {
    const auto found = tests_.find(peer.node);
    if (found == tests_.end()) return;
    found->second = {.peer = found->second.peer,
                     .tested = peer,
                     .due = after(now, error ? bad_peer_tested_each : good_peer_tested_each),
                     .has_result = true,
                     .error = error};
}

void PeerTests::repeat() {
    for (auto& [node, test] : tests_) test.due = {};
}

std::vector<wire::PeerConnection> PeerTests::results() const {
    std::vector<wire::PeerConnection> all;
    for (const auto& [node, test] : tests_) {
        if (test.has_result) all.push_back({node, message_or_empty(test.error)});
    }
    return all;
}

}  // namespace inquest::vmguard
