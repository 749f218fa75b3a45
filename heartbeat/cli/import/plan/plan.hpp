// What an import would do, or has done. It is the same for each cluster manager.
#pragma once

#include "heartbeat/api/vms.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::cli::importing {

using Words = std::vector<std::string>;

enum class Action : std::uint8_t {
    guard,      ///< Inquest takes the VM over, or finishes doing so
    give_back,  ///< the other manager gets it
    done,
    stays,    ///< it is not meant to be switched
    blocked,  ///< it cannot be switched now
};

constexpr std::string_view word(Action action) {
    switch (action) {
        case Action::guard: return "guard";
        case Action::give_back: return "give-back";
        case Action::done: return "done";
        case Action::stays: return "stays";
        case Action::blocked: return "blocked";
    }
    return "?";
}

enum class Manager : std::uint8_t { other, inquest, both, nobody, unknown };

constexpr std::string_view word(Manager manager) {
    switch (manager) {
        case Manager::other: return "other";
        case Manager::inquest: return "inquest";
        case Manager::both: return "both";
        case Manager::nobody: return "nobody";
        case Manager::unknown: return "unknown";
    }
    return "?";
}

struct Item {
    std::string resource;  ///< the other manager's name for it
    std::string vm{};      ///< Inquest's
    std::string name{};    ///< the guest's own
    std::string node{};    ///< empty: the guest does not exist
    Manager manager = Manager::unknown;
    Action action = Action::stays;
    std::string why{};
    Words options{};  ///< of `inquest vm guard`
    Words notes{};    ///< what differs afterwards, or has no counterpart
    bool is_selected = true;

    bool has_work() const {
        return is_selected && (action == Action::guard || action == Action::give_back);
    }
};

struct Plan {
    Words obstacles{};  ///< while there is one, nothing is switched
    Words warnings{};
    std::vector<Item> items{};
};

/// What inquestd says of its cluster.
struct InquestView {
    struct Vm {
        std::string owner{};
        api::Word<api::VmState> state{};
        bool is_wanted = false;  ///< it should run
        bool is_moving = false;
    };

    bool is_known = false;
    /// Each node that runs VMs, with the reason why it cannot take one now, if any.
    std::map<std::string, std::string> hosts{};
    std::map<std::string, Vm> vms{};

    /// nullptr: it is not guarded.
    const Vm* vm(const std::string& name) const;
};

/// Is this reason of `InquestView::hosts` the maintenance mode?
inline bool is_maintenance(std::string_view obstacle) { return obstacle.ends_with("maintenance"); }

}  // namespace inquest::cli::importing
