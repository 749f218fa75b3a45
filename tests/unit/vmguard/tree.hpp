#pragma once

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

namespace inquest::storage {

/// Stands in for /sys, /proc, or the root that has libvirt's files.
struct Tree {
    Tree() {
        std::string name = std::filesystem::temp_directory_path() / "inquest-tree-XXXXXX";
        root = ::mkdtemp(name.data());
    }
    ~Tree() { std::filesystem::remove_all(root); }

    void put(const std::filesystem::path& file, const std::string& text) const {
        std::filesystem::create_directories((root / file).parent_path());
        std::ofstream(root / file) << text << "\n";
    }
    void link(const std::filesystem::path& name, const std::filesystem::path& to) const {
        std::filesystem::create_directories((root / name).parent_path());
        std::filesystem::create_directory_symlink(root / to, root / name);
    }

    std::filesystem::path root;
};

}  // namespace inquest::storage
