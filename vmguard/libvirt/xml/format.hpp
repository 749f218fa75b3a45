// libvirt's domain XML as the rules of the guard see it.
#pragma once

#include "vmguard/rules/format.hpp"

namespace inquest::vmguard {

const Format& libvirt_xml();

}  // namespace inquest::vmguard
