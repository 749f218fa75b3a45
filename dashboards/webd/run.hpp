// From the command line to a running status page.
#pragma once

#include <filesystem>

namespace inquest::web {

struct Folders {
    std::filesystem::path etc = "/etc/inquest";
    std::filesystem::path run = "/run/inquest";
    std::filesystem::path page = "/usr/share/inquest/web";
};

/// Until a signal says stop. Throws Failure where nothing can be served. Result: the exit code.
int run(const Folders& folders);

}  // namespace inquest::web
