// Keeps the terminal from showing what is typed.
#pragma once

namespace inquest::cli {

/// While it is off, a signal that ends the program turns it on again.
void set_echo(bool is_on);

}  // namespace inquest::cli
