// Why libvirt cannot migrate a domain, whatever the target. Pure.
#pragma once

#include <string>
#include <string_view>

namespace inquest::vmguard {

/// The reason that the XML of a running domain shows; empty: none. It names only what libvirt or
/// QEMU is certain to refuse. `version`: of libvirt, as virConnectGetLibVersion() gives it.
std::string migration_obstacle(std::string_view live, unsigned long version);

/// Does the message of a failed migration say that another try would fail too?
bool says_unmigratable(std::string_view message);

}  // namespace inquest::vmguard
