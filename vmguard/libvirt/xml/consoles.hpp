// The passwords of a domain's VNC and SPICE consoles. Pure.
//
// Outside libvirt and the files of console_store.hpp a password is always masked: a fixed word that
// has expired in 1970 takes its place. So the ledger knows that a console has a password, and
// a start of the masked XML leaves the console locked.
#pragma once

#include <string>
#include <string_view>

namespace inquest::vmguard {

/// Masked or not.
bool has_console_password(std::string_view xml);
std::string with_masked_passwords(std::string_view xml);
/// `xml` with a masked password on each console that has a password in `from`.
std::string with_passwords_required(std::string_view xml, std::string_view from);

/// The passwords that are not masked, as a small domain of their own; empty if there are none.
/// For each console `preferred` counts before `fallback`.
std::string console_passwords(std::string_view preferred, std::string_view fallback = "");

/// `xml` with its masks replaced from `passwords`. A console that has none there stays shut, behind
/// `random_word` and the expired date.
std::string with_passwords(std::string_view xml, std::string_view passwords,
                           const std::string& random_word);
/// Does `xml` require a password that `passwords` lacks?
bool lacks_password(std::string_view xml, std::string_view passwords);

/// The type of a console that other hosts reach without any login; empty if there is none.
/// `qemu_conf` is the text of libvirt's qemu.conf, which may demand one of all consoles.
std::string open_console(std::string_view xml, std::string_view qemu_conf);

}  // namespace inquest::vmguard
