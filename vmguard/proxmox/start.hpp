// Starts a VM that the ledger has given to this boot: move its file here, unlock it, `qm start`.
#pragma once

#include "heartbeat/base/error.hpp"
#include "vmguard/proxmox/context.hpp"

#include <optional>
#include <string>

namespace inquest::proxmox {

vmguard::ActionResult start(Context& context, const vmguard::ActionRequest& request);

/// Moves the VM's file into this node's folder. Returns the error, if any.
std::optional<Error> fetch_file(const Context& context, const Survey& cluster,
                                const std::string& id);

}  // namespace inquest::proxmox
