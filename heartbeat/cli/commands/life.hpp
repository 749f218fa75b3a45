// The verbs that change a cluster, one file each.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/wire/bus/join_token.hpp"
#include "heartbeat/wire/local/control.hpp"

namespace inquest::cli {

wire::Exit run_init(const Command& command);
wire::Exit run_invite(const Command& command);
wire::Exit run_join(const Command& command);
/// The first step of a join: writes the files that follow from the token.
wire::Exit begin_join(const Command& command, const wire::JoinToken& token);
/// The second step, which uses the token up. It does nothing unless a join lacks the keys.
wire::Exit fetch_keys(const Command& command);
wire::Exit run_upgrade(const Command& command);
wire::Exit run_bundle(const Command& command);
wire::Exit run_leave(const Command& command);
wire::Exit run_readdress(const Command& command);
wire::Exit run_remove(const Command& command);
wire::Exit run_reset_node(const Command& command);
wire::Exit run_confirm_machine(const Command& command);
wire::Exit run_recover_quorum(const Command& command);
wire::Exit run_ledger_backup(const Command& command);
wire::Exit run_ledger_restore(const Command& command);
wire::Exit run_rekey(const Command& command);
wire::Exit run_armed(const Command& command);  ///< arm and disarm
wire::Exit run_maintenance(const Command& command);
wire::Exit run_confirm_off(const Command& command);
wire::Exit run_release(const Command& command);
wire::Exit run_fence_test(const Command& command);
wire::Exit run_fence_off(const Command& command);
wire::Exit run_fence_on(const Command& command);
wire::Exit run_fence_confirm(const Command& command);
wire::Exit run_watchdog_test(const Command& command);
wire::Exit run_config_show(const Command& command);
wire::Exit run_config_diff(const Command& command);
wire::Exit run_config_push(const Command& command);
wire::Exit run_disk_init(const Command& command);
wire::Exit run_disk_status(const Command& command);
wire::Exit run_vm_guard(const Command& command);
wire::Exit run_vm_unguard(const Command& command);
wire::Exit run_vm_start(const Command& command);
wire::Exit run_vm_stop(const Command& command);
wire::Exit run_vm_move(const Command& command);
wire::Exit run_vm_rebalance(const Command& command);
wire::Exit run_vm_apply(const Command& command);
wire::Exit run_vm_export(const Command& command);

}  // namespace inquest::cli
