// Opens files with the rights of their owner.
#pragma once

#include <filesystem>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

namespace inquest::storage {

/// An NFS export with root_squash admits only the owner. The change of IDs holds for this thread.
class AsOwnerOf {
 public:
    explicit AsOwnerOf(std::filesystem::path path) {
        struct stat found {};
        while (::stat(path.c_str(), &found) != 0 && path.has_relative_path())
            path = path.parent_path();
        ::setfsgid(found.st_gid);
        ::setfsuid(found.st_uid);
    }
    ~AsOwnerOf() {
        ::setfsuid(::geteuid());
        ::setfsgid(::getegid());
    }
    AsOwnerOf(const AsOwnerOf&) = delete;
    AsOwnerOf& operator=(const AsOwnerOf&) = delete;
};

}  // namespace inquest::storage
