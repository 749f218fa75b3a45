// What may be typed behind `inquest vm`. Of `guard`, what is not said stays as it was.
#pragma once

#include <map>
#include <string>
#include <vector>

namespace inquest::cli {

struct VmOptions {
    std::string name;                          ///< the VM that is meant
    std::vector<std::string> more_names;       ///< start, stop
    std::map<std::string, std::string> patch;  ///< guard: as in wire::VmGuardChange
    std::string to;                            ///< move: the node
    std::string keep_on;                       ///< unguard: the node that keeps its definition
    bool all = false;                          ///< unguard
    bool override_veto = false;                ///< start: though it gives signs of life elsewhere
    bool discard_drift = false;                ///< start: although it has drifted
    bool live = false;                         ///< every command that moves VMs: never restart one
    bool restart_containers = false;           ///< maintenance: an exception to `live`
    bool incoming = false;     ///< move: a task of Proxmox VE migrates the VM already
    bool restart = false;      ///< the same: restart without asking where a migration is impossible
    bool cancel = false;       ///< move
    bool has_timeout = false;  ///< --timeout was typed, so nothing prolongs the wait
    std::string timeout = "2m";

    std::string file;            ///< apply; "-" is standard input
    bool check = false;          ///< apply
    bool prune = false;          ///< apply
    bool keep_unlisted = false;  ///< apply
    bool with_state = false;     ///< export
};

}  // namespace inquest::cli
