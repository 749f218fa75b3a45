// SIGKILL ends the wait for a synchronous write on CIFS, and the write goes on. It holds a
// reference to the client's handle of the file, which /proc/fs/cifs/open_files lists until the last
// reference is gone. Reading that list does not wait for the server.
#pragma once

#include "heartbeat/base/error.hpp"

#include <istream>
#include <optional>
#include <string>

namespace inquest::writes {

/// True if `table`, in the format of that list, has a handle for writing to a file of this name
/// whose process has ended.
bool has_orphaned_handle(std::istream& table, const std::string& file_name);

/// Why the SMB client may still write to that file; nothing if it cannot.
std::optional<Error> unfinished_smb_writes(const std::string& path);

}  // namespace inquest::writes
