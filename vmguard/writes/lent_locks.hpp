// Puts a lock on an open file of a QEMU that takes no image locks, such as Proxmox VE's.
//
// The guard copies the descriptor with pidfd_getfd(2), locks it and closes the copy. The lock then
// lasts as long as QEMU's open file, like the one that image_locks.hpp describes.
#pragma once

#include <istream>
#include <string>

namespace inquest::writes {

/// False on NFS and CIFS, where a lock that the server has lost makes the guest's I/O fail, and for
/// a mount that is not listed. The texts are a descriptor's fdinfo and its process's mountinfo.
bool takes_lent_lock(std::istream& info, std::istream& mounts);

/// Does nothing unless the descriptor still has `path` open. Its fdinfo shows the result. May wait
/// for a cluster file system.
void lend_lock(int pid, int descriptor, const std::string& path);

}  // namespace inquest::writes
