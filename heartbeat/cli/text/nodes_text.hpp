// The middle of `inquest status`: a row for each node, and below it that node's VMs.
#pragma once

#include "heartbeat/api/findings.hpp"
#include "heartbeat/api/status.hpp"
#include "heartbeat/cli/text/screen.hpp"

#include <cstddef>
#include <string>

namespace inquest::cli {

std::string nodes_text(const Screen& screen, const api::Status& status, const api::Health& list);

/// The reason for a peer's verdict, without the network faults, which are items of the list.
std::string own_reason(const api::Status& status, const api::Peer& peer);

struct NodeCount {
    std::size_t up = 0;
    std::size_t all = 0;
};

/// This node is up, since it has answered. An invited node does not count.
NodeCount count_nodes(const api::Status& status);

}  // namespace inquest::cli
