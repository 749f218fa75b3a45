#include "netmon/network.hpp"

#include "netmon/netlink.hpp"

namespace inquest::netmon {

bool is_in_network(const std::string& address, const std::string& network, int prefix_bits) {
    const NetAddress wanted = parsed(address);
    const NetAddress prefix = parsed(network);
    if (!wanted || !prefix) return false;
    nl_addr_set_prefixlen(prefix.get(), prefix_bits);
    return nl_addr_cmp_prefix(prefix.get(), wanted.get()) == 0;
}

const Link* link_to(const Table& table, const std::string& address) {
    const Address* best = nullptr;
    for (const Address& own : table.addresses()) {
        const bool is_smaller = best == nullptr || own.prefix_bits > best->prefix_bits;
        if (is_smaller && is_in_network(address, own.text, own.prefix_bits)) best = &own;
    }
    return best == nullptr ? nullptr : table.link(best->link);
}

}  // namespace inquest::netmon
