#include "vmguard/proxmox/spare_vote.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/config/files.hpp"
#include "vmguard/proxmox/corosync_quorum.hpp"

#include <algorithm>
#include <chrono>
#include <sstream>
#include <utility>

namespace inquest::proxmox {
namespace {

constexpr Duration vote_interval = std::chrono::seconds(5);

bool may_start_without_quorum(const std::filesystem::path& etc) {
    const auto host = config::read_folder(etc);
    return host && (host->proxmox.lower_expected_votes || host->proxmox.start_without_quorum);
}

}  // namespace

/// A node's row has `A,V,` while the device is alive and votes for it. The device's own row has the
/// ID 0, and the column is missing if corosync-qdevice runs on no node.
MissingDeviceVotes missing_device_votes(const std::string& members) {
    MissingDeviceVotes missing;
    std::istringstream lines(members);
    for (std::string line; std::getline(lines, line);) {
        unsigned id = 0;
        std::istringstream(line) >> id;
        if (id == 0 || line.find(" A,V,") != std::string::npos) continue;
        missing.somewhere = true;
        if (line.ends_with("(local)")) missing.here = true;
    }
    return missing;
}

bool needs_every_node(const Survey& cluster, const MissingDeviceVotes& missing) {
    if (cluster.nodes.size() < 2 || cluster.online.size() < cluster.nodes.size()) return false;
    wire::Quorum quorum = corosync_quorum(cluster);
    if (missing.somewhere && cluster.quorum.contains("model")) quorum.voters.pop_back();
    int votes = 0;
    for (const auto& voter : quorum.voters) votes += voter.votes;
    return std::ranges::all_of(
        quorum.voters, [&](const auto& voter) { return votes - voter.votes < quorum.needed; });
}

SpareVote::SpareVote(std::filesystem::path etc, const std::filesystem::path& run)
    : etc_(std::move(etc)), voting_(run, "corosync", "gets no vote from its QDevice") {}

void SpareVote::look(const Context& context) {
    if (boot_now() < next_look_) return;
    next_look_ = boot_now() + vote_interval;
    const Survey cluster = context.view({}, {}).cluster;
    MissingDeviceVotes missing;
    if (cluster.quorum.contains("model"))
        missing = missing_device_votes(
            service::output_of({"corosync-quorumtool", "-l", "-i"}, vote_interval).text);
    is_missing_ = needs_every_node(cluster, missing) && !may_start_without_quorum(etc_);
    if (!missing.here) return voting_.succeed();
    voting_.fail("corosync-qdevice does not run, or does not reach " +
                 value_of(cluster.quorum, "host") +
                 (is_missing_ ? ", so no VM would start after the loss of a node" : ""));
}

}  // namespace inquest::proxmox
