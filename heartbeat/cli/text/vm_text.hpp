// Guarded VMs as tables and sentences, and what waits for them see. Pure: of the reply to `vms`.
#pragma once

#include "heartbeat/api/findings.hpp"
#include "heartbeat/api/status.hpp"
#include "heartbeat/api/vms.hpp"
#include "heartbeat/cli/text/screen.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace inquest::cli {

std::string vm_list_text(const Screen& screen, const api::Vms& reply);
/// Degraded where one that is wanted does not run.
wire::Exit vm_list_exit(const api::Vms& reply);

std::string vm_text(const Screen& screen, const api::Vm& vm);

/// "101 (web)", or `name` itself if no such VM is guarded.
std::string vm_label(const api::Vms& reply, const std::string& name);

/// Null if it is not guarded. A rename keeps the uuid.
const api::Vm* vm_by_uuid(const api::Vms& reply, const std::string& uuid);

/// What a wait for a VM waits for.
struct Awaited {
    enum class State : std::uint8_t {
        runs,
        stopped,  ///< and owned by nobody
    } state = State::runs;
    std::string on{};  ///< the node; empty: whichever
};

/// What is missing for it; nothing: it is so.
std::optional<std::string> vm_blocker(const api::Vm& vm, const Awaited& awaited);

/// Why `--override-veto` cannot start the VM; nothing: it can.
std::optional<wire::ErrorReply> override_refusal(const api::Vm& vm, const std::string& what);

/// True if the VM has had an owner after that epoch, and the cluster has then given it up.
bool is_given_up_since(const api::Vm& vm, std::uint64_t epoch);
/// A line for each of `--nodes` and `--group` that does not do what it seems to.
std::string placement_warnings(const api::Vm& vm);

std::string capacity_text(const Screen& screen, const api::Vms& reply, const api::Health& list);
/// A line if some VM would fit nowhere after the loss of a node; otherwise empty.
std::string reserve_warning(const api::Vms& reply);
/// Degraded where a VM would fit nowhere.
wire::Exit capacity_exit(const api::Vms& reply);

}  // namespace inquest::cli
