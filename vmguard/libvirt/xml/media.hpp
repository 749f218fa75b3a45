// The media of a domain, without which it can still start. Pure.
#pragma once

#include "vmguard/domain/disks.hpp"
#include "vmguard/rules/driver_traits.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace inquest::vmguard {

/// True for a CD or floppy drive, unless its `startupPolicy` demands the medium.
bool may_start_empty(const pugi::xml_node& device);

/// The drives of that kind that hold a medium.
std::vector<domain::Disk> media_of(std::string_view xml);
std::string medium_name(const domain::Disk& drive);

std::string without_media(std::string_view xml, const Targets& drives);

/// The drives whose media libvirt's message about a failed start names.
Targets blamed_media(std::string_view xml, std::string_view message);

}  // namespace inquest::vmguard
