// What may be typed behind `inquest import`. `--for-real` and `--timeout` are in LifeOptions.
#pragma once

#include <string>
#include <vector>

namespace inquest::cli {

struct ImportOptions {
    std::vector<std::string> vms;  ///< empty: all
    bool undo = false;
    bool local = false;  ///< only the VMs of this node
    std::string cib;     ///< empty: the live one
    std::string corosync = "/etc/corosync/corosync.conf";
    std::string output;  ///< empty: nothing is written
};

}  // namespace inquest::cli
