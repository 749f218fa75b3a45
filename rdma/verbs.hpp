// What libibverbs and librdmacm hand out, given back by whoever owned it last.
//
// Sources: rdma_cm(7), ibv_create_qp(3), and the manual pages that these name.
#pragma once

#include <fcntl.h>
#include <infiniband/verbs.h>
#include <memory>
#include <rdma/rdma_cma.h>

namespace inquest::rdma {

template <auto give_back>
struct GiveBack {
    template <typename T>
    void operator()(T* thing) const {
        static_cast<void>(give_back(thing));
    }
};
template <typename T, auto give_back>
using Owned = std::unique_ptr<T, GiveBack<give_back>>;

using Events = Owned<rdma_event_channel, rdma_destroy_event_channel>;
using Context = Owned<ibv_context, ibv_close_device>;
using Completions = Owned<ibv_comp_channel, ibv_destroy_comp_channel>;
using Domain = Owned<ibv_pd, ibv_dealloc_pd>;
using Region = Owned<ibv_mr, ibv_dereg_mr>;
using Completed = Owned<ibv_cq, ibv_destroy_cq>;
using Route = Owned<ibv_ah, ibv_destroy_ah>;

/// An end of a conversation, with its queue pair where it has one. All its events must have been
/// acknowledged before it goes.
struct GiveBackEnd {
    void operator()(rdma_cm_id* end) const {
        if (end->qp != nullptr) rdma_destroy_qp(end);
        rdma_destroy_id(end);
    }
};
using End = std::unique_ptr<rdma_cm_id, GiveBackEnd>;

inline constexpr int resolve_ms = 2000;

inline void never_block(int fd) { ::fcntl(fd, F_SETFL, ::fcntl(fd, F_GETFL) | O_NONBLOCK); }

}  // namespace inquest::rdma
