#include "rdma/window.hpp"

#include "rdma/verbs.hpp"

#include <algorithm>
#include <cerrno>

namespace inquest::rdma {
namespace {

/// A card tries again after 4.096 us * 2^16, and gives up after six times: seconds, so that a
/// connection outlives a short trouble. Who waits for a read does so by its own clock. Seven would
/// be for ever on some cards.
constexpr std::uint8_t ack_timeout = 16;
constexpr std::uint8_t retries = 6;

Result<void> make_pair(rdma_cm_id& end, ibv_pd* domain, ibv_cq* completed) {
    ibv_qp_init_attr wanted{};
    wanted.send_cq = completed;
    wanted.recv_cq = completed;
    wanted.cap = {4, 1, 1, 1, 0};
    wanted.qp_type = IBV_QPT_RC;
    wanted.sq_sig_all = 1;
    return rdma_create_qp(&end, domain, &wanted) == 0 ? Result<void>{} : failed(errno);
}

}  // namespace

Result<std::unique_ptr<Window>> Window::open(const Ground& ground, const paths::Endpoint& to) {
    std::unique_ptr<Window> made(new Window(ground.completed));
    rdma_cm_id* end = nullptr;
    if (rdma_create_id(ground.events, &end, nullptr, RDMA_PS_TCP) != 0) return failed(errno);
    made->end_.reset(end);
    std::uint8_t timeout = ack_timeout;
    // Older kernels do not know it, and have a longer one.
    static_cast<void>(
        rdma_set_option(end, RDMA_OPTION_ID, RDMA_OPTION_ID_ACK_TIMEOUT, &timeout, sizeof timeout));
    paths::Endpoint from = ground.here;
    paths::Endpoint there = to;
    if (rdma_resolve_addr(end, from.data(), there.data(), resolve_ms) != 0) return failed(errno);
    return made;
}

Result<void> Window::find_route() {
    return rdma_resolve_route(end_.get(), resolve_ms) == 0 ? Result<void>{} : failed(errno);
}

Result<void> Window::connect(const Hello& hello) {
    if (const auto ready = set_up(); !ready) return ready;
    const auto said = encode(hello);
    rdma_conn_param wanted{};
    wanted.private_data = said.data();
    wanted.private_data_len = static_cast<std::uint8_t>(said.size());
    wanted.initiator_depth = 1;
    wanted.retry_count = retries;
    return rdma_connect(end_.get(), &wanted) == 0 ? Result<void>{} : failed(errno);
}

Result<void> Window::set_up() {
    domain_.reset(ibv_alloc_pd(end_->verbs));
    if (!domain_) return failed(errno);
    region_.reset(
        ibv_reg_mr(domain_.get(), buffer_.data(), buffer_.size(), IBV_ACCESS_LOCAL_WRITE));
    if (!region_) return failed(errno);
    return make_pair(*end_, domain_.get(), completed_);
}

bool Window::connected(std::span<const std::byte> said) {
    const auto there = decode_whereabouts(said);
    if (there) there_ = *there;
    return there.has_value();
}

Result<void> Window::read(std::uint64_t number, std::size_t bytes) {
    ibv_sge to{reinterpret_cast<std::uintptr_t>(buffer_.data()),
               static_cast<std::uint32_t>(
                   std::min({bytes, buffer_.size(), static_cast<std::size_t>(there_.bytes)})),
               region_->lkey};
    ibv_send_wr wanted{};
    wanted.wr_id = number;
    wanted.sg_list = &to;
    wanted.num_sge = 1;
    wanted.opcode = IBV_WR_RDMA_READ;
    wanted.wr.rdma = {there_.address, there_.key};
    ibv_send_wr* refused = nullptr;
    const int error = ibv_post_send(end_->qp, &wanted, &refused);
    return error == 0 ? Result<void>{} : failed(error);
}

Result<std::unique_ptr<Exhibit>> Exhibit::open(End asked, ibv_cq* completed,
                                               std::span<std::byte> memory) {
    std::unique_ptr<Exhibit> made(new Exhibit);
    made->end_ = std::move(asked);
    rdma_cm_id& end = *made->end_;
    made->domain_.reset(ibv_alloc_pd(end.verbs));
    if (!made->domain_) return failed(errno);
    made->region_.reset(
        ibv_reg_mr(made->domain_.get(), memory.data(), memory.size(), IBV_ACCESS_REMOTE_READ));
    if (!made->region_) return failed(errno);
    if (const auto ready = make_pair(end, made->domain_.get(), completed); !ready)
        return tl::unexpected(ready.error());
    const auto said =
        encode(Whereabouts{reinterpret_cast<std::uintptr_t>(memory.data()), made->region_->rkey,
                           static_cast<std::uint32_t>(memory.size())});
    rdma_conn_param wanted{};
    wanted.private_data = said.data();
    wanted.private_data_len = static_cast<std::uint8_t>(said.size());
    wanted.responder_resources = 1;
    wanted.rnr_retry_count = 7;
    if (rdma_accept(&end, &wanted) != 0) return failed(errno);
    return made;
}

}  // namespace inquest::rdma
