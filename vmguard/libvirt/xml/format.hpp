// libvirt's domain XML as the rules of the guard see it.
#pragma once

#include "vmguard/rules/driver_traits.hpp"

namespace inquest::vmguard {

const DriverTraits& libvirt_xml();

}  // namespace inquest::vmguard
