// Finds this host's networks, shared disks and BMC. Changes nothing.
#pragma once

#include "heartbeat/cli/text/lldp.hpp"
#include "netmon/hca.hpp"
#include "netmon/table.hpp"
#include "netmon/ways.hpp"

#include <string>
#include <vector>

namespace inquest::cli::setup {

struct Hardware {
    netmon::Table network;
    std::vector<netmon::HcaPort> rdma{};
    std::vector<SwitchPort> switches{};
    std::vector<std::string> disks{};  ///< of a storage network, and without partitions or holders
    std::vector<netmon::Way> host_routes{};
};

Hardware find_hardware();

/// The IP address of this host's own BMC; empty: not known.
std::string find_bmc();
/// The same from the output of `ipmitool lan print`. Pure.
std::string bmc_address_in(const std::string& shown);

bool is_virtual_machine();

}  // namespace inquest::cli::setup
