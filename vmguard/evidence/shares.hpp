// Names a folder by the file system that it lies on, and its place there. Pure.
#pragma once

#include <cstdint>
#include <filesystem>
#include <istream>
#include <string>

namespace inquest::evidence {

struct Share {
    enum class Kind : std::uint8_t {
        local,
        on_device,  ///< a cluster file system, which its device identifies
        named,      ///< its server or its cluster identifies it
        nameless,   ///< only a mark can show that two nodes have the same one (marks.hpp)
    };
    Kind kind = Kind::local;
    std::string source{};  ///< as mounted; only of a nameless one
    std::string place{};   ///< of the folder, within the file system
};

/// `mounts`: a table like /proc/self/mountinfo. `real`: a path without symbolic links.
Share share_of(const std::filesystem::path& real, std::istream& mounts);

}  // namespace inquest::evidence
