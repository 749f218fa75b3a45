#include "heartbeat/base/files/other_process.hpp"

#include <sys/syscall.h>
#include <unistd.h>

namespace inquest::files {

Descriptor copy_descriptor(int pid, int descriptor) {
    const Descriptor process(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)));
    return Descriptor(static_cast<int>(::syscall(SYS_pidfd_getfd, process.get(), descriptor, 0)));
}

}  // namespace inquest::files
