// Finds the files that a release has left.
#pragma once

#include <doctest/doctest.h>

#include <filesystem>

namespace inquest::test {

/// From wherever in the tree the tests are run.
inline std::filesystem::path kept(const char* release, const char* file) {
    const std::filesystem::path below = std::filesystem::path("tests/compat") / release / file;
    std::filesystem::path folder = std::filesystem::current_path();
    while (!std::filesystem::exists(folder / below) && folder != folder.root_path())
        folder = folder.parent_path();
    REQUIRE_MESSAGE(std::filesystem::exists(folder / below), "run the tests inside the tree");
    return folder / below;
}

}  // namespace inquest::test
