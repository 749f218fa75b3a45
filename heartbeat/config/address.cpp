#include "heartbeat/config/address.hpp"

#include "heartbeat/base/assert.hpp"
#include "heartbeat/base/ip_address.hpp"
#include "heartbeat/base/numbers.hpp"

#include <algorithm>

namespace inquest::config {
namespace {

/// Why `address` cannot be a host's own; nullptr if it can.
const char* unusable(const IpAddress& address) {
    if (address.is_unspecified() || (address.is_v4() && address.to_v4().to_uint() >> 24 == 0))
        return " is the unspecified address";
    if (address.is_multicast()) return " is a multicast address";
    if (address.is_v4())
        return address.to_v4().to_uint() >> 28 == 0xf ? " is reserved or broadcast" : nullptr;
    if (address.to_v6().is_link_local()) return " is valid on its own link only";
    return address.to_v6().is_v4_mapped() ? " is an IPv4-mapped IPv6 address" : nullptr;
}

/// A number without a sign or leading zeros; 0: it is none, or above `max`.
std::uint16_t number_up_to(std::uint16_t max, std::string_view written) {
    const std::uint16_t number = parse_number<std::uint16_t>(written).value_or(0);
    return number <= max && !written.starts_with('0') ? number : std::uint16_t{0};
}

constexpr std::string_view slot_word = "slot-";

/// 0: it is none, or not in its one spelling.
std::uint16_t slot_number(std::string_view written) {
    if (!written.starts_with(slot_word)) return 0;
    return number_up_to(slot_max, written.substr(slot_word.size()));
}

constexpr std::string_view interface_word = "dev:";
constexpr std::string_view vlan_word = ":vlan";
constexpr std::uint16_t vlan_max = 4094;

/// Without "dev:", and without the VLAN behind it.
std::string_view interface_in(std::string_view written) {
    written.remove_prefix(interface_word.size());
    return written.substr(0, written.find(vlan_word));
}

/// 0: none is written there, or a wrong one.
std::uint16_t vlan_in(std::string_view written) {
    const std::size_t at = written.find(vlan_word);
    if (at == std::string_view::npos) return 0;
    return number_up_to(vlan_max, written.substr(at + vlan_word.size()));
}

tl::expected<Address, AddressProblem> parse_interface(std::string_view written) {
    const std::string shown = "\"" + std::string(written.substr(0, 60)) + "\"";
    if (!is_interface_name(interface_in(written)))
        return tl::unexpected(AddressProblem{
            shown + " names no interface", "write it as `ip link` shows it, such as \"dev:eth1\""});
    if (written.find(vlan_word) != std::string_view::npos && vlan_in(written) == 0)
        return tl::unexpected(AddressProblem{shown + " has no VLAN from 1 to 4094",
                                             "write it as \"dev:eth1:vlan7\""});
    return Address{std::string(written), Family::interface};
}

/// The kernel's IFNAMSIZ, without the zero behind the name.
constexpr std::size_t interface_name_max = 15;

Family family_for(PathKind kind) {
    if (kind == PathKind::disk) return Family::slot;
    return kind == PathKind::l2 ? Family::interface : Family::ipv4;
}

AddressProblem address_needed(PathKind kind) {
    switch (family_for(kind)) {
        case Family::slot:
            return {" is not a place on a disk",
                    "write the node's slot there, for example \"slot-1\""};
        case Family::interface:
            return {" is not an interface, and the path is a link",
                    "write the node's interface there, for example \"dev:eth1\""};
        case Family::ipv4:
        case Family::ipv6: break;
    }
    return {" is not an address on an IP network",
            "write an IPv4 or IPv6 address, for example \"192.0.2.1\""};
}

}  // namespace

tl::expected<Address, AddressProblem> parse_address(std::string_view written) {
    const std::string shown = "\"" + std::string(written.substr(0, 60)) + "\"";
    if (written.starts_with(slot_word)) {
        if (slot_number(written) != 0) return Address{std::string(written), Family::slot};
        return tl::unexpected(
            AddressProblem{shown + " is not a slot of a disk", "write \"slot-1\" to \"slot-64\""});
    }
    if (written.starts_with(interface_word)) return parse_interface(written);
    const auto ip = parse_ip(written);
    if (!ip) {
        const bool prefixed = written.find('/') != std::string_view::npos;
        return tl::unexpected(AddressProblem{
            shown + " is not an address",
            prefixed
                ? "leave out the prefix length, for example \"192.0.2.1\""
                : "write an IPv4 or IPv6 address, for example \"192.0.2.1\" or \"2001:db8::1\""});
    }
    if (const char* why = unusable(*ip)) {
        return tl::unexpected(
            AddressProblem{shown + why, "write the node's own address on the path"});
    }
    return Address{ip->to_string(), ip->is_v4() ? Family::ipv4 : Family::ipv6};
}

std::optional<AddressProblem> address_mismatch(const Address& address, PathKind kind) {
    const Family wanted = family_for(kind);
    if (address.family == wanted || (wanted == Family::ipv4 && is_ip(address))) return std::nullopt;
    AddressProblem problem = address_needed(kind);
    problem.what = "\"" + address.text + "\"" + problem.what;
    return problem;
}

bool is_ip(const Address& address) {
    return address.family == Family::ipv4 || address.family == Family::ipv6;
}

std::string interface_of(const Address& address) {
    INQUEST_ASSERT(address.family == Family::interface);
    return std::string(interface_in(address.text));
}

std::uint16_t vlan_of(const Address& address) {
    INQUEST_ASSERT(address.family == Family::interface);
    return vlan_in(address.text);
}

bool is_interface_name(std::string_view name) {
    return !name.empty() && name.size() <= interface_name_max && name != "." && name != ".." &&
           std::all_of(name.begin(), name.end(),
                       [](char c) { return c > ' ' && c < 127 && c != '/' && c != ':'; });
}

std::uint16_t slot_of(const Address& address) {
    const std::uint16_t number = slot_number(address.text);
    INQUEST_ASSERT(number != 0);
    return number;
}

bool is_loopback(const Address& address) {
    return address.family == Family::ipv4 ? address.text.starts_with("127.")
                                          : address.text == "::1";
}

}  // namespace inquest::config
