// What may be typed behind `inquest vm`. Of `guard`, what is not said stays as it was.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace inquest::cli {

struct VmOptions {
    std::string name;                       ///< the VM that is meant
    std::optional<std::uint16_t> priority;  ///< guard
    std::optional<std::string> group;       ///< guard: no two of one group on one node; empty: none
    std::optional<std::string> nodes;       ///< guard: with commas between them, or "all"
    std::optional<std::string> on_isolation;  ///< guard
    std::optional<std::string> max_restarts;  ///< guard: so many in such a time, "3/1h"
    std::vector<std::string> probes;          ///< guard: the guest's own addresses, or "none" alone
    std::optional<std::string> shutdown_timeout;   ///< guard
    std::optional<std::string> on_shutdown;        ///< guard
    std::optional<std::string> migration_timeout;  ///< guard: a duration, or "default"
    std::map<std::string, std::string> service;    ///< guard: as in wire::VmGuardChange
    std::string to;                                ///< move: the node
    std::string keep_on;                           ///< unguard: the node that keeps its definition
    bool override_veto = false;  ///< start: though it gives signs of life elsewhere
    bool discard_drift = false;  ///< start: although it has drifted
    bool live = false;           ///< every command that moves VMs: never restart one
    bool incoming = false;       ///< move: a task of Proxmox VE migrates the VM already
    bool restart = false;      ///< the same: restart without asking where a migration is impossible
    bool cancel = false;       ///< move
    bool has_timeout = false;  ///< the same: --timeout was typed, so it ends a migration's wait too
    std::string timeout = "2m";

    std::string file;             ///< apply; "-" is standard input
    bool check = false;           ///< apply
    bool prune = false;           ///< apply
    bool keep_unlisted = false;   ///< apply
    bool assume_stopped = false;  ///< apply
    bool with_state = false;      ///< export

    bool sets_option() const {
        return priority || group || nodes || on_isolation || max_restarts || !probes.empty() ||
               shutdown_timeout || on_shutdown || migration_timeout || !service.empty();
    }
};

}  // namespace inquest::cli
