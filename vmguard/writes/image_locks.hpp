// QEMU's image lock as evidence that the kernel still uses a file.
//
// QEMU holds an open file description lock on byte 101 of each image that it writes. Such a lock
// ends with the last reference to the open file, and each io_uring request holds one. All of this
// is read from /proc, so nothing here waits for storage.
#pragma once

#include <string>
#include <string_view>
#include <sys/stat.h>

namespace inquest::writes {

inline constexpr long write_lock_byte = 101;
/// Of lent_locks.hpp. No QEMU tests this byte, so the lock blocks nothing. It borders on QEMU's own
/// locks, with which the kernel merges it.
inline constexpr long lent_lock_byte = 99;

/// As /proc/locks writes it.
std::string inode_name(const struct stat& file);

/// The locked inode, such as `00:05:412`, if this line of /proc/locks or of an fdinfo file is
/// QEMU's write lock or a lent one. Otherwise empty.
std::string locked_inode(std::string_view line);

enum class LockState { released, orphaned, unreadable };

/// `orphaned`: the inode has a write lock that belongs to no living process.
LockState lock_state(const std::string& inode);
/// The same for all inodes of this machine, where the disk of a VM is not known.
LockState state_of_all_locks();

}  // namespace inquest::writes
