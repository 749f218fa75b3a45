#include "heartbeat/guests/uplinks.hpp"

#include <fmt/format.h>

namespace inquest::guests {

std::string link_label(const wire::GuestLink& link) {
    return link.vlan == 0 ? link.name : fmt::format("VLAN {} on {}", link.vlan, link.name);
}

void Uplinks::update(const std::map<std::string, Uplink>& observed, Instant now) {
    std::erase_if(links_, [&](const auto& one) { return !observed.contains(one.first); });
    for (const auto& [label, uplink] : observed) {
        Known& known = links_.try_emplace(label, Known{uplink, now}).first->second;
        if (known.uplink.state != uplink.state) known.since = now;
        known.uplink = uplink;
        known.is_settled = now - known.since >= uplink_settle_time;
    }
}

Uplink Uplinks::of(const wire::GuestLink& link) const {
    const auto known = links_.find(link_label(link));
    return known != links_.end() && known->second.is_settled ? known->second.uplink : Uplink{};
}

bool Uplinks::is_failing(const wire::GuestLink& link) const {
    const auto known = links_.find(link_label(link));
    if (known == links_.end()) return false;
    return known->second.uplink.state == Uplink::State::lost || known->second.uplink.is_mending;
}

bool Uplinks::is_unproven(const wire::GuestLink& link) const {
    const auto known = links_.find(link_label(link));
    return known != links_.end() && known->second.uplink.is_unproven;
}

std::map<std::string, std::vector<std::string>> Uplinks::dead_ports() const {
    std::map<std::string, std::vector<std::string>> all;
    for (const auto& [label, known] : links_) {
        if (!known.uplink.dead_ports.empty()) all[label] = known.uplink.dead_ports;
    }
    return all;
}

}  // namespace inquest::guests
