// Names the servers of a disk that QEMU reaches by itself, where each node chooses them. It asks
// none of them, so a Ceph that is slow after a node's death delays no start.
#pragma once

#include <istream>
#include <set>
#include <string>
#include <vector>

namespace inquest::evidence {

/// The addresses of `hosts`. With them the fsid and the monitors of `ceph_conf`, unless the hosts
/// are other ones, since Ceph prefers them. A loopback address names nothing.
std::set<std::string> server_names(const std::vector<std::string>& hosts, std::istream& ceph_conf);

}  // namespace inquest::evidence
