#include "netmon/local_side.hpp"

#include "netmon/bonds.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::netmon {

namespace {

const Address* address_on(const Table& table, LinkIndex link, std::string_view text) {
    for (const Address& address : table.addresses()) {
        if (address.link == link && address.text == text) return &address;
    }
    return nullptr;
}

/// With several, the link with the lowest number, so that the answer does not move about.
const Address* address_anywhere(const Table& table, std::string_view text) {
    const Address* found = nullptr;
    for (const Address& address : table.addresses()) {
        if (address.text == text && (found == nullptr || address.link < found->link)) {
            found = &address;
        }
    }
    return found;
}

Fault own_fault(const Link& link) {
    if (link.admin == Admin::down) return Fault::switched_off;
    switch (link.carrier) {
        case Carrier::lost: return Fault::no_carrier;
        case Carrier::dormant: return Fault::dormant;
        case Carrier::good: break;
    }
    return Fault::none;
}

/// A bond that nobody watches keeps its carrier and sends into a dead cable for ever.
bool sends_into_nothing(const Table& table, const Link& bond) {
    const Link* active = table.link(bond.bond->active);
    return active != nullptr && !is_watched(*bond.bond) && own_fault(*active) != Fault::none;
}

struct Cause {
    Fault fault = Fault::none;
    const Link* link = nullptr;  ///< where it is
};

/// What keeps `link` from carrying, as near to the cable as it is known. A bridge counts as broken
/// with all its ways out of this host, though its guests keep up its carrier. `depth_left` ends a
/// ring, which only half-told notices can make.
Cause cause_of(const Table& table, const Link& link, int depth_left = 8) {
    const Cause own{own_fault(link), &link};
    if (link.bond) {
        if (own.fault != Fault::none || !sends_into_nothing(table, link)) return own;
        return {Fault::not_changed_over, &link};
    }
    const std::vector<const Link*> feet = below(table, link);
    if (feet.empty() || depth_left == 0) return own;
    Cause first;
    for (const Link* foot : feet) {
        const Cause found = cause_of(table, *foot, depth_left - 1);
        if (found.fault == Fault::none) return own;
        if (first.fault == Fault::none) first = found;
    }
    return first;
}

Fault fault_of(const Address* address) {
    if (address == nullptr) return Fault::no_address;
    switch (address->state) {
        case AddressState::usable: return Fault::none;
        case AddressState::tentative: return Fault::address_tentative;
        case AddressState::duplicate: return Fault::address_duplicate;
    }
    return Fault::no_address;
}

std::string said_of(Fault fault, const Link& link) {
    const std::string& name = link.name;
    if (fault == Fault::switched_off)
        return fmt::format("{}: switched off (ip link set {} up)", name, name);
    if (fault == Fault::dormant)
        return fmt::format("{}: dormant, waiting for authentication such as 802.1X", name);
    return fmt::format("{}: no carrier", name);
}

/// "bond0: no carrier (eth0: no carrier, eth1: switched off (ip link set eth1 up))"
std::string said_of_bond(const Table& table, const Link& bond) {
    std::string legs;
    for (const Link* leg : below(table, bond)) {
        const std::string trouble = trouble_of(bond, *leg);
        if (!trouble.empty())
            legs += fmt::format("{}{}: {}", legs.empty() ? "" : ", ", leg->name, trouble);
    }
    return fmt::format("{}: no carrier{}", bond.name, legs.empty() ? "" : " (" + legs + ")");
}

/// The fault itself, then what it means for the link that the path is on.
std::string reason_of(const Cause& cause, const Table& table, const Link& link) {
    const Link& at = *cause.link;
    std::string reason;
    if (cause.fault == Fault::not_changed_over) {
        const Link& active = *table.link(at.bond->active);
        reason = fmt::format("{}, but {} still sends on it: link monitoring is off (miimon 0)",
                             said_of(own_fault(active), active), at.name);
    } else if (at.bond && cause.fault == Fault::no_carrier) {
        reason = said_of_bond(table, at);
    } else {
        reason = said_of(cause.fault, at);
    }
    if (&at != &link) return fmt::format("{}; {} depends on it", reason, link.name);
    const Link* bond = table.link(link.master);
    if (bond != nullptr && bond->bond) return fmt::format("{}, {}", reason, runs_on(table, *bond));
    return reason;
}

std::string reason_of(Fault fault, const Link& link, std::string_view text) {
    switch (fault) {
        case Fault::none:
        case Fault::no_interface:
        case Fault::switched_off:
        case Fault::no_carrier:
        case Fault::dormant:
        case Fault::no_route:
        case Fault::not_changed_over: break;
        case Fault::no_address: return fmt::format("{} is not on {}", text, link.name);
        case Fault::address_tentative:
            return fmt::format("{} on {} is tentative, the kernel is checking for duplicates", text,
                               link.name);
        case Fault::address_duplicate:
            return fmt::format("{} on {} is in use by another host on that link", text, link.name);
    }
    return {};
}

Judgement judge_on(const Table& table, const Link& link, std::string_view text) {
    const Fault address_fault =
        text.empty() ? Fault::none : fault_of(address_on(table, link.index, text));
    const Cause cause = cause_of(table, link);
    const LinkIndex usable_on = address_fault == Fault::none ? link.index : no_link;
    if (cause.fault != Fault::none) return {cause.fault, usable_on, reason_of(cause, table, link)};
    return {address_fault, usable_on, reason_of(address_fault, link, text)};
}

}  // namespace

const Link* link_of(const Table& table, const Wanted& wanted) {
    const Link* named = wanted.interface.empty() ? nullptr : table.link(wanted.interface);
    if (named != nullptr && address_on(table, named->index, wanted.address) != nullptr)
        return named;
    const Address* address = address_anywhere(table, wanted.address);
    return address == nullptr ? named : table.link(address->link);
}

Judgement judge(const Table& table, const Wanted& wanted) {
    const Link* link = link_of(table, wanted);
    if (link != nullptr) return judge_on(table, *link, wanted.address);
    if (!wanted.interface.empty())
        return {Fault::no_interface, no_link,
                fmt::format("{}: no such interface", wanted.interface)};
    return {Fault::no_address, no_link,
            fmt::format("{} is on no interface of this node", wanted.address)};
}

}  // namespace inquest::netmon
