#include "vmguard/domain/host_path.hpp"

namespace inquest::domain {

std::string prerequisite_of(const HostPath& file) {
    const std::string& path = file.path;
    if (file.use != HostPath::Use::created) return path;
    for (const char* own : {"/var/lib/libvirt/qemu/", "/run/libvirt/", "/var/run/libvirt/",
                            "/run/qemu-server/", "/var/run/qemu-server/"}) {
        if (path.starts_with(own)) return "";
    }
    const std::string folder = path.substr(0, path.rfind('/'));
    return folder == "/dev" ? path : folder;
}

Defect unknown_path_warning(const HostPath& file) {
    return {"Inquest cannot tell whether a start needs " + file.path + " (" + file.key + ")",
            "if it does, provide it on every node"};
}

}  // namespace inquest::domain
