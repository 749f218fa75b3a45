// Reads libvirt's message about a start that failed. libvirt appends QEMU's log to it, where
// warnings come first and the cause last.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace inquest::vmguard {

/// Does another process hold QEMU's lock of an image? Takes the whole message.
bool says_locked(std::string_view message);

/// Does it name a disk, a network, a secret, a device or memory that this node lacks? The end of
/// the message is enough.
bool names_missing_thing(std::string_view message);

/// The end of the message on one line, without warnings, times and QEMU's name.
std::string cause_in(std::string_view message, std::size_t bytes_max);

}  // namespace inquest::vmguard
