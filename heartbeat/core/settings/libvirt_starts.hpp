// How many VMs the guard of one node lets libvirt start at once. The others wait for their turn.
#pragma once

namespace inquest {

inline constexpr unsigned libvirt_starts_at_once = 4;

}  // namespace inquest
