// The open files of another process. The caller needs the right to trace it.
#pragma once

#include "heartbeat/base/descriptor.hpp"

namespace inquest::files {

/// A copy of that process's descriptor; closed if the kernel refuses it. See pidfd_getfd(2).
Descriptor copy_descriptor(int pid, int descriptor);

}  // namespace inquest::files
