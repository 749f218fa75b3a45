// The parts of `vm guard`, `unguard`, `start` and `stop` that `vm apply` shares. Each acts on
// `command.vm.name`, and prints nothing to standard output.
#pragma once

#include "heartbeat/api/vms.hpp"
#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/text/vm_text.hpp"
#include "heartbeat/vm_options/options.hpp"

#include <optional>
#include <string>

namespace inquest::cli {

/// A node opens its watchdog with its first lease after the arming, and owns no VM until then. This
/// waits for that, unless the node has no watchdog or cannot open it.
Or<api::Vms> vms_after_arming(const Command& command);
/// The reply to `domain`: the VM as this node's hypervisor has it.
Or<Json> look_up_vm(const Command& command);
/// Why this node cannot guard the VM that it has `found`.
std::optional<wire::ErrorReply> guard_obstacle(const Json& found, const api::Vms& vms);
/// `must_run`: refuses a VM that has stopped here meanwhile, since it may have migrated.
Or<Agreed> guard_new_vm(const Command& command, const vm_options::Chosen& options, bool must_run);
/// Asks only for the options that differ.
Or<Agreed> set_vm_options(const Command& command, const vm_options::Chosen& before,
                          const vm_options::Chosen& after);
Or<Agreed> unguard_vm(const Command& command);

/// Returns when the cluster has agreed on it.
Or<Agreed> request_vm_state(const Command& command, Awaited::State state);
Or<void> await_vm_state(const Command& command, Awaited::State state);

/// The command's timeout, and the VM's time to shut down. Pre: --timeout was not typed.
Waiting waiting_for_shutdown(const Command& command, const api::Vm& vm);
void warn_of_last_stop(const api::Vm& vm);
/// A start does not wait for a VM of its --after that is to stay stopped.
void warn_of_stopped_dependencies(const api::Vms& vms, const api::Vm& started);
/// "web runs on n1", as a line.
std::string result_line(const api::Vm& vm);
wire::ErrorReply not_guarded(const std::string& what, const std::string& name);

}  // namespace inquest::cli
