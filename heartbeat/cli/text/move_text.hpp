// How far a move has come, and what a command says before it moves VMs. Pure: of inquestd's
// replies.
#pragma once

#include "heartbeat/api/vms.hpp"
#include "heartbeat/cli/text/reply.hpp"

#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace inquest::cli {

/// One move, as the reply to `drain` has it.
struct Move {
    std::string uuid;
    std::string vm;
    std::string from;  ///< empty: the VM has no owner
    std::string to;    ///< empty: no node can take it
    std::string restart_reason{};
    bool is_under_way = false;  ///< another command has asked for it
    bool stays_for_uplink = false;
    bool was_cancelled = false;  ///< a person has ended its last move
    std::string label{};         ///< of the VM, for people

    friend bool operator==(const Move&, const Move&) = default;
};

std::vector<Move> moves_of(const Json& list);

struct MoveState {
    enum class Stage : std::uint8_t {
        waiting,    ///< `text`: for what
        migrating,  ///< `text`: the hypervisor's progress
        paused,     ///< on the target, whose guard resumes a VM that ran before
        arrived,
        needs_restart,  ///< it runs on where it was; `text`: why
        failed,         ///< the same
        elsewhere,      ///< it is stopped, or runs on a third node; `text` says which
    };
    Stage stage = Stage::waiting;
    std::string text{};
};

/// `vm`: of a reply to `vms` that is younger than the request for the move.
MoveState move_state(const api::Vm& vm, const Move& move);

enum class NextTry : std::uint8_t { migration, restart_only, none };

/// What can follow the failed migrations of a drain to the nodes `tried`. `planned` is the VM's
/// move in a new plan, which names those nodes last.
NextTry next_try(const Move& planned, const std::set<std::string>& tried);

/// Why the cluster cannot spare the vote of that node; empty: it can. Of the reply to `ledger`.
std::string vote_warning(const Json& ledger, const std::string& node);

/// The guests that run on that node, of the list `/cluster/resources` of Proxmox VE.
std::vector<api::BriefVm> proxmox_guests_on(const Json& resources, const std::string& node);

/// Names those of `running` that are not guarded. If some are missing, it only gives their `count`.
std::string unguarded_warning(const api::Vms& reply, const std::string& node, std::int64_t count,
                              const std::vector<api::BriefVm>& running);

}  // namespace inquest::cli
