// What was typed: the verb and its options, or why it is no command.
#pragma once

#include "heartbeat/cli/arguments/health_options.hpp"
#include "heartbeat/cli/arguments/import_options.hpp"
#include "heartbeat/cli/arguments/life_options.hpp"
#include "heartbeat/cli/arguments/notify_options.hpp"
#include "heartbeat/cli/arguments/vm_options.hpp"

#include <tl/expected.hpp>

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace CLI {  // NOLINT(readability-identifier-naming)
class App;
}

namespace inquest::cli {

enum class Verb : std::uint8_t {
    status,
    health,
    check,
    paths,
    explain,
    events,
    why_rebooted,
    incident_list,
    incident_show,
    incident_export,
    history,
    report,
    notify,
    config_check,
    config_keys,
    doctor,
    init,
    invite,
    join,
    leave,
    remove,
    reset_node,
    confirm_machine,
    recover_quorum,
    ledger_backup,
    ledger_restore,
    rekey,
    arm,
    disarm,
    maintenance,
    confirm_off,
    release,
    readdress,
    fence_status,
    fence_test,
    fence_off,
    fence_on,
    fence_confirm,
    watchdog_test,
    config_show,
    config_diff,
    config_push,
    disk_init,
    disk_status,
    vm_list,
    vm_show,
    vm_guard,
    vm_unguard,
    vm_start,
    vm_stop,
    vm_move,
    vm_rebalance,
    vm_apply,
    vm_export,
    cluster_stop,
    cluster_start,
    capacity,
    rdma_selftest,
    setup,
    upgrade,
    bundle,
    drill,
    import_pacemaker,
    import_proxmox,
};

struct Command {
    Verb verb = Verb::status;
    std::filesystem::path etc = "/etc/inquest";
    std::filesystem::path state = "/var/lib/inquest";
    std::filesystem::path run = "/run/inquest";
    std::optional<std::filesystem::path> checked;  ///< config check: the folder, if not `etc`
    std::string node = "self";                     ///< explain: also a guarded VM; history
    std::string since;                             ///< of events; empty: all that is kept
    bool answering = false;                        ///< rdma selftest: this end shows its memory
    std::string incident;                          ///< its name in `incident list`
    bool json = false;
    bool matrix = false;
    bool watch = false;
    bool follow = false;
    std::vector<std::string> packages;  ///< upgrade: files to install; none: from apt's sources
    bool no_install = false;            ///< upgrade
    bool all_nodes = false;             ///< upgrade, notify secret
    std::vector<std::string> parts;     ///< drill: the kinds of tests to run; none: all
    HealthOptions health;
    NotifyOptions notify;
    LifeOptions life;
    VmOptions vm;
    ImportOptions importing;
};

/// There is nothing to run: print `text` and exit.
struct Aside {
    std::string text;
    enum class Kind : std::uint8_t { answer, wrong_usage, wrong_check } kind = Kind::answer;
};

/// `words` without the program's name.
tl::expected<Command, Aside> parse_command(std::vector<std::string> words);

/// Fills `app` with the grammar; its parser then fills `command`.
void describe(CLI::App& app, Command& command);

}  // namespace inquest::cli
