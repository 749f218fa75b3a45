#include "heartbeat/config/ceph_device.hpp"

#include "heartbeat/config/address.hpp"

#include <algorithm>
#include <sstream>

namespace inquest::config {

std::set<std::string> plug_addresses(const FenceDevice& device, MemberId member) {
    std::set<std::string> addresses;
    for (FencePlug plug : device.plugs) {
        if (plug.member != member) continue;
        std::replace(plug.plug.begin(), plug.plug.end(), ',', ' ');
        std::istringstream words(plug.plug);
        for (std::string word; words >> word;)
            addresses.insert(parse_address(word).value_or(Address{word}).text);
    }
    return addresses;
}

std::optional<FenceConfigError> objection_to_ceph(const FenceDevice& device, MemberId member) {
    for (const FenceOption& option : device.options) {
        if (option.name == "key")
            return FenceConfigError{"`key` is exposed", "the configuration is not secret",
                                    "write it into the device's secrets file"};
    }
    for (const std::string& storage : device.covers) {
        // Proxmox VE names a CephFS like any other of its storages.
        const bool may_be_ceph = storage.starts_with("rbd:") || storage.starts_with("cephfs:") ||
                                 storage.starts_with("pve:");
        if (!may_be_ceph || storage.find('/') != std::string::npos)
            return FenceConfigError{"it cannot cover " + storage,
                                    "that is no pool or file system of Ceph", "write \"rbd:POOL\""};
    }
    const std::set<std::string> addresses = plug_addresses(device, member);
    const char* const remedy = "list the node's own IP addresses, with commas";
    if (addresses.empty())
        return FenceConfigError{"a plug is missing", "fence_ceph blocks addresses", remedy};
    for (const std::string& word : addresses) {
        const auto address = parse_address(word);
        if (!address || !is_ip(*address))
            return FenceConfigError{"a plug has `" + word + "`", "that is no IP address of a host",
                                    remedy};
        for (const FencePlug& other : device.plugs) {
            if (other.member != member && plug_addresses(device, other.member).contains(word))
                return FenceConfigError{"it may cut off the wrong node", "two plugs have " + word,
                                        remedy};
        }
    }
    return std::nullopt;
}

}  // namespace inquest::config
