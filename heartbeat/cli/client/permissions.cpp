#include "heartbeat/cli/client/permissions.hpp"

#include "heartbeat/config/files.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <unistd.h>

namespace inquest::cli {
namespace {

/// inquestd refuses any other command at its first request for a change.
constexpr std::array verbs_of_root{Verb::init,
                                   Verb::invite,
                                   Verb::join,
                                   Verb::leave,
                                   Verb::remove,
                                   Verb::reset_node,
                                   Verb::confirm_machine,
                                   Verb::recover_quorum,
                                   Verb::ledger_backup,
                                   Verb::ledger_restore,
                                   Verb::rekey,
                                   Verb::arm,
                                   Verb::disarm,
                                   Verb::maintenance,
                                   Verb::confirm_off,
                                   Verb::release,
                                   Verb::readdress,
                                   Verb::fence_test,
                                   Verb::fence_off,
                                   Verb::fence_on,
                                   Verb::fence_confirm,
                                   Verb::watchdog_test,
                                   Verb::config_push,
                                   Verb::vm_guard,
                                   Verb::vm_unguard,
                                   Verb::vm_start,
                                   Verb::vm_stop,
                                   Verb::vm_move,
                                   Verb::cluster_stop,
                                   Verb::cluster_start,
                                   Verb::upgrade,
                                   Verb::drill,
                                   Verb::notify,
                                   Verb::rdma_selftest};

bool needs_root(const Command& command) {
    if (command.verb == Verb::vm_rebalance) return command.life.for_real;
    if (command.verb != Verb::health) return std::ranges::count(verbs_of_root, command.verb) > 0;
    return command.health.action == HealthOptions::Action::mute ||
           command.health.action == HealthOptions::Action::unmute;
}

}  // namespace

bool is_denied(const std::filesystem::path& path) {
    return ::access(path.c_str(), R_OK) != 0 && errno == EACCES;
}

bool is_ordinary_user(const std::filesystem::path& etc) {
    return is_denied(config::keys_path(etc));
}

std::optional<wire::ErrorReply> permission_refusal(const Command& command) {
    if (needs_root(command) && is_denied(command.run / "inquestd.sock"))
        return wire::ErrorReply{
            {"not permitted", "this user may only read the cluster's state", "run this as root"},
            wire::Exit::not_permitted};
    if (command.verb != Verb::config_check && command.verb != Verb::doctor) return std::nullopt;
    for (const char* name : {"node.toml", "cluster.toml"}) {
        const std::filesystem::path file = command.checked.value_or(command.etc) / name;
        if (is_denied(file))
            return wire::ErrorReply{{"nothing is checked",
                                     "this user may not read " + file.string(), "run this as root"},
                                    wire::Exit::not_permitted};
    }
    return std::nullopt;
}

}  // namespace inquest::cli
