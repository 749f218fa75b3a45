// What may be typed behind `inquest import`. `--for-real` and `--timeout` are in LifeOptions.
#pragma once

#include <string>
#include <vector>

namespace inquest::cli {

struct ImportOptions {
    std::vector<std::string> vms;  ///< empty: all
    bool undo = false;
    bool local = false;  ///< only the VMs of this node
};

}  // namespace inquest::cli
