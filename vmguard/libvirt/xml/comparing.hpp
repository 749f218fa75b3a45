// Compares and combines the XML of one domain: as agreed, as defined in libvirt, and as it runs.
// rules/driver_traits.hpp says what each function returns.
#pragma once

#include "vmguard/rules/driver_traits.hpp"

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

namespace inquest::vmguard {

bool is_same_definition(std::string_view a, std::string_view b);

Targets differing_disks(std::string_view a, std::string_view b);

std::string with_disks(std::string_view xml, std::string_view from, const Targets& targets);

Size size_of(std::string_view xml);

std::string only_live(std::string_view live, std::string_view xml);

std::string name_of(std::string_view xml);

}  // namespace inquest::vmguard
