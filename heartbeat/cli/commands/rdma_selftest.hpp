// `inquest rdma selftest`: the cards of two nodes, tried out while inquestd runs on.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/wire/local/control.hpp"

namespace inquest::cli {

wire::Exit run_rdma_selftest(const Command& command);

}  // namespace inquest::cli
