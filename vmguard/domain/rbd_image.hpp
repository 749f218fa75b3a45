// An RBD image that a VM writes, and the login by which its hypervisor opens it.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

namespace inquest::domain {

/// Any of `username`, `key`, `keyring`, `mon_host` and `conf`. Never log it.
using CephLogin = std::map<std::string, std::string>;

struct RbdImage {
    std::string name;  ///< `pool/image`, or `pool/namespace/image`
    CephLogin login;
    bool is_shareable = false;
    bool is_mapped = false;  ///< by the kernel, which may keep it open between two starts
};

/// Finds the images of a definition. It may wait for the hypervisor.
using ImageFinder = std::function<std::vector<RbdImage>(const std::string&)>;

}  // namespace inquest::domain
