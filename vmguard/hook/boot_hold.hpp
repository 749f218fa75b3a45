// A node that has not caught up since its boot does not know which VMs were guarded while it was
// down. So the hook holds back each domain that writes shared storage. The guard starts them
// afterwards (vmguard/libvirt/autostart.hpp).
#pragma once

#include <string>

namespace inquest::hook {

/// Prints the reason if it returns true.
bool holds_back(const char* name, const std::string& operation, const std::string& xml);

}  // namespace inquest::hook
