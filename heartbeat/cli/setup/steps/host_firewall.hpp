// Finds and opens the firewall of a host without Proxmox's: ufw, firewalld or plain nftables.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace inquest::cli::setup {

inline constexpr const char* proxmox_firewall_name = "Proxmox VE";
/// Its rules come from a file of the administrator, so the wizard only shows what to add.
inline constexpr const char* plain_nftables = "nftables";
inline constexpr const char* nftables_advice =
    "Put these rules at the top of the input chain in /etc/nftables.conf, and load that file:";
inline constexpr std::uint16_t firewall_bus_port = 7741;
inline constexpr std::uint16_t firewall_ssh_port = 22;
inline constexpr std::uint16_t firewall_migration_port = 16514;

struct PortOpening {
    std::string source;  ///< an address, or a subnet with its prefix length
    std::string protocol;
    std::set<std::uint16_t> ports;
    std::string interface {};
};

/// "ufw", "firewalld" or `plain_nftables`; empty: none is on.
std::string host_firewall();

/// Such as "192.0.2.0/24". It is the address itself if the subnet has no other.
std::string subnet_source(const std::string& address, const std::string& netmask);

/// Each is an address or a subnet. Pure.
bool covers_source(const std::string& outer, const std::string& inner);
std::string nftables_rule(const PortOpening& opening);

/// The commands that are still needed to admit this, also after a reboot. Pre: ufw or firewalld.
std::vector<std::vector<std::string>> opening_commands(const std::string& firewall,
                                                       const PortOpening& opening);

/// The commands that are still needed, so that the rules of the opening's interface also admit its
/// source when that arrives on one of `interfaces`. Pre: ufw or firewalld.
std::vector<std::vector<std::string>> detour_commands(const std::string& firewall,
                                                      const PortOpening& opening,
                                                      const std::set<std::string>& interfaces);

/// The same for the rules that `ufw show added` lists. Pure.
std::vector<std::vector<std::string>> ufw_detour_commands(const std::string& added,
                                                          const PortOpening& opening);

}  // namespace inquest::cli::setup
