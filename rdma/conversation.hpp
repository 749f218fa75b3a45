// What the connection manager tells, taken out of its event so that this can be given back at once:
// an end whose events are still held cannot go.
#pragma once

#include "rdma/verbs.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

namespace inquest::rdma {

struct News {
    rdma_cm_event_type what{};
    rdma_cm_id* end = nullptr;
    rdma_cm_id* listener = nullptr;  ///< of a request to connect
    rdma_ud_param answer{};          ///< of datagrams; without its private data
    std::array<std::byte, 256> said{};
    std::size_t said_bytes = 0;

    std::span<const std::byte> words() const { return std::span(said).first(said_bytes); }
};

/// The next one; nothing: no more wait. Pre: the channel's descriptor does not block.
inline std::optional<News> next_news(rdma_event_channel* events) {
    rdma_cm_event* event = nullptr;
    if (rdma_get_cm_event(events, &event) != 0) return std::nullopt;
    News news{event->event, event->id, event->listen_id};
    const bool is_datagrams = event->id->ps == RDMA_PS_UDP;
    const void* const said =
        is_datagrams ? event->param.ud.private_data : event->param.conn.private_data;
    const std::size_t bytes =
        is_datagrams ? event->param.ud.private_data_len : event->param.conn.private_data_len;
    if (said != nullptr) {
        news.said_bytes = std::min(bytes, news.said.size());
        std::copy_n(static_cast<const std::byte*>(said), news.said_bytes, news.said.begin());
    }
    if (is_datagrams) news.answer = event->param.ud;
    news.answer.private_data = nullptr;
    rdma_ack_cm_event(event);
    return news;
}

}  // namespace inquest::rdma
