#include "rdma/port_monitor.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <iterator>

namespace inquest::rdma {
namespace {

constexpr Duration port_query_interval = std::chrono::seconds(1);

/// An InfiniBand port reaches INIT by itself once its link is up. Only a subnet manager takes it
/// on to ARMED and ACTIVE.
bool awaits_subnet_manager(const ibv_port_attr& port) {
    return port.link_layer != IBV_LINK_LAYER_ETHERNET &&
           (port.state == IBV_PORT_INIT || port.state == IBV_PORT_ARMED);
}

}  // namespace

std::optional<CardFault> PortMonitor::open(Instant now) {
    if (const auto fault = query(now)) return fault;
    own_context_.reset(ibv_open_device(bound_.verbs->device));
    if (!own_context_) return CardFault{CardTrouble::refused, errno};
    never_block(own_context_->async_fd);
    never_block(bound_.verbs->async_fd);
    for (int index = 0; index < gids_; ++index) {
        if (is_its_gid(index)) gid_indexes_.push_back(index);
    }
    return std::nullopt;
}

/// The shared context is drained too: the events of queues go only there, and the kernel keeps
/// every event until it is read. Its events may be older than this bind, so they close nothing.
PortMonitor::Events PortMonitor::take_events() const {
    Events events;
    for (ibv_context* const context : {own_context_.get(), bound_.verbs}) {
        for (ibv_async_event event{}; ibv_get_async_event(context, &event) == 0;) {
            const ibv_event_type what = event.event_type;
            ibv_ack_async_event(&event);
            events.any = true;
            const bool is_own = context == own_context_.get();
            if (is_own && what == IBV_EVENT_DEVICE_FATAL) events.is_fatal = true;
            const bool has_moved = what == IBV_EVENT_LID_CHANGE || what == IBV_EVENT_PKEY_CHANGE ||
                                   (what == IBV_EVENT_GID_CHANGE && !has_its_gid());
            if (is_own && has_moved && event.element.port_num == bound_.port_num)
                events.has_moved = true;
            if (what == IBV_EVENT_SM_CHANGE || what == IBV_EVENT_CLIENT_REREGISTER ||
                what == IBV_EVENT_GID_CHANGE)
                events.peers_may_have_moved = true;
        }
    }
    return events;
}

std::optional<CardFault> PortMonitor::check(const Events& events, Instant now) {
    if (events.is_fatal) return CardFault{CardTrouble::card_lost};
    if (events.has_moved) return CardFault{};
    if (!events.any && now - queried_ < port_query_interval) return std::nullopt;
    return query(now);
}

std::optional<CardFault> PortMonitor::query(Instant now) {
    queried_ = now;
    ibv_port_attr port{};
    if (const int error = ibv_query_port(bound_.verbs, bound_.port_num, &port); error != 0)
        return CardFault{CardTrouble::card_lost, error};
    gids_ = port.gid_tbl_len;
    if (port.state == IBV_PORT_ACTIVE) return std::nullopt;
    // The next bind finds the port that carries the address by then, as after a bond's failover.
    return CardFault{awaits_subnet_manager(port) ? CardTrouble::no_subnet_manager
                                                 : CardTrouble::port_down};
}

bool PortMonitor::is_its_gid(int index) const {
    const ibv_gid& wanted = bound_.route.addr.addr.ibaddr.sgid;
    ibv_gid gid{};
    return ibv_query_gid(bound_.verbs, bound_.port_num, index, &gid) == 0 &&
           std::equal(std::begin(gid.raw), std::end(gid.raw), std::begin(wanted.raw));
}

/// A change of the MAC deletes the port's GIDs and adds them again, often before this thread looks.
/// The bound one then has another index, since the kernel keeps a deleted entry while it is in use.
bool PortMonitor::has_its_gid() const {
    return !gid_indexes_.empty() && std::all_of(gid_indexes_.begin(), gid_indexes_.end(),
                                                [this](int index) { return is_its_gid(index); });
}

}  // namespace inquest::rdma
