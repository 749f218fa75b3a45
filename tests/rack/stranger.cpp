// A peer of the card's network that means no good: it reads where it may not, writes where it may
// only read, and sends rubbish. Each line says what came of one of these.
//
//     inquest-probe-card FROM TO PORT CLUSTER MEMBER DATAGRAMS
//
// It says that it is this MEMBER of the CLUSTER, which nobody can check, and nothing depends on.
// Sources: rdma_cm(7), "synchronous"; ibv_poll_cq(3).
#include "heartbeat/paths/endpoint.hpp"
#include "heartbeat/wire/bytes/digest.hpp"
#include "rdma/hello.hpp"
#include "rdma/verbs.hpp"

#include <array>
#include <cstdio>
#include <cstdlib>
#include <random>
#include <stdexcept>
#include <string>
#include <vector>

namespace inquest::rdma {
namespace {

constexpr int resolve_ms = 5000;

struct Place {
    std::string from;
    std::string to;
    std::uint16_t port = 0;
    Hello hello;
};

void must(bool good, const char* what) {
    if (!good) throw std::runtime_error(std::string(what) + ": " + std::to_string(errno));
}

/// On the way there; without an event channel each call waits until it is done.
End resolved(const Place& place, rdma_port_space space) {
    rdma_cm_id* made = nullptr;
    must(rdma_create_id(nullptr, &made, nullptr, space) == 0, "rdma_create_id");
    End end(made);
    auto from = paths::Endpoint::parse(place.from, 0).value();
    auto to = paths::Endpoint::parse(place.to, place.port).value();
    must(rdma_resolve_addr(end.get(), from.data(), to.data(), resolve_ms) == 0, "address");
    must(rdma_resolve_route(end.get(), resolve_ms) == 0, "route");
    return end;
}

void connect(rdma_cm_id& end, const Hello& hello) {
    const auto said = encode(hello);
    rdma_conn_param wanted{};
    wanted.private_data = said.data();
    wanted.private_data_len = static_cast<std::uint8_t>(said.size());
    wanted.initiator_depth = 1;
    wanted.retry_count = 6;
    must(rdma_connect(&end, &wanted) == 0, "connect");
}

/// A connection over which memory is read, as inquestd makes it; each attempt needs its own, since
/// a refusal ends it.
class Reader {
 public:
    explicit Reader(const Place& place) : end_(resolved(place, RDMA_PS_TCP)) {
        domain_.reset(ibv_alloc_pd(end_->verbs));
        region_.reset(
            ibv_reg_mr(domain_.get(), buffer_.data(), buffer_.size(), IBV_ACCESS_LOCAL_WRITE));
        done_.reset(ibv_create_cq(end_->verbs, 4, nullptr, nullptr, 0));
        must(region_ && done_, "memory");
        ibv_qp_init_attr pair{};
        pair.send_cq = pair.recv_cq = done_.get();
        pair.cap = {4, 1, 1, 1, 0};
        pair.qp_type = IBV_QPT_RC;
        pair.sq_sig_all = 1;
        must(rdma_create_qp(end_.get(), domain_.get(), &pair) == 0, "queue pair");
        connect(*end_, place.hello);
        const rdma_conn_param& answer = end_->event->param.conn;
        const auto there = decode_whereabouts(
            {static_cast<const std::byte*>(answer.private_data), answer.private_data_len});
        must(there.has_value(), "no memory is shown");
        there_ = *there;
    }

    const Whereabouts& there() const { return there_; }

    const char* attempt(ibv_wr_opcode what, std::uint64_t address, std::uint32_t key) {
        ibv_sge part{reinterpret_cast<std::uintptr_t>(buffer_.data()),
                     static_cast<std::uint32_t>(buffer_.size()), region_->lkey};
        ibv_send_wr wanted{};
        wanted.sg_list = &part;
        wanted.num_sge = 1;
        wanted.opcode = what;
        wanted.wr.rdma = {address, key};
        ibv_send_wr* refused = nullptr;
        must(ibv_post_send(end_->qp, &wanted, &refused) == 0, "post");
        ibv_wc done{};
        while (ibv_poll_cq(done_.get(), 1, &done) == 0) {
        }
        return ibv_wc_status_str(done.status);
    }

 private:
    std::array<std::byte, 64> buffer_{};
    Domain domain_;
    Region region_;
    Completed done_;
    End end_;
    Whereabouts there_;
};

void read_and_write(const Place& place) {
    Reader honest(place);
    const Whereabouts& there = honest.there();
    std::printf("read: %s\n", honest.attempt(IBV_WR_RDMA_READ, there.address, there.key));
    std::printf("write: %s\n", honest.attempt(IBV_WR_RDMA_WRITE, there.address, there.key));
    Reader guessing(place);
    std::printf("wrong key: %s\n", guessing.attempt(IBV_WR_RDMA_READ, guessing.there().address,
                                                    guessing.there().key ^ 1));
    Reader beyond(place);
    std::printf("beyond: %s\n",
                beyond.attempt(IBV_WR_RDMA_READ, beyond.there().address + beyond.there().bytes,
                               beyond.there().key));
    Reader other(place);
    std::printf("another's key: %s\n",
                other.attempt(IBV_WR_RDMA_READ, other.there().address, beyond.there().key));
}

/// Datagrams of any length and content, as fast as the card takes them.
void flood(const Place& place, int datagrams) {
    const End end = resolved(place, RDMA_PS_UDP);
    const Domain domain(ibv_alloc_pd(end->verbs));
    const Completed done(ibv_create_cq(end->verbs, 64, nullptr, nullptr, 0));
    std::vector<std::byte> rubbish(1024);
    const Region region(
        ibv_reg_mr(domain.get(), rubbish.data(), rubbish.size(), IBV_ACCESS_LOCAL_WRITE));
    must(domain && done && region, "memory");
    ibv_qp_init_attr pair{};
    pair.send_cq = pair.recv_cq = done.get();
    pair.cap = {64, 1, 1, 1, 0};
    pair.qp_type = IBV_QPT_UD;
    pair.sq_sig_all = 1;
    must(rdma_create_qp(end.get(), domain.get(), &pair) == 0, "queue pair");
    connect(*end, place.hello);
    rdma_ud_param answer = end->event->param.ud;
    const Route route(ibv_create_ah(domain.get(), &answer.ah_attr));
    must(route != nullptr, "route");
    std::minstd_rand chance(1);
    int sent = 0;
    for (; sent < datagrams; ++sent) {
        for (std::size_t i = 0; i < 16; ++i) rubbish[i] = static_cast<std::byte>(chance());
        ibv_sge part{reinterpret_cast<std::uintptr_t>(rubbish.data()),
                     static_cast<std::uint32_t>(chance() % rubbish.size()), region->lkey};
        ibv_send_wr wanted{};
        wanted.sg_list = &part;
        wanted.num_sge = 1;
        wanted.opcode = IBV_WR_SEND;
        wanted.wr.ud = {route.get(), answer.qp_num, answer.qkey};
        ibv_send_wr* refused = nullptr;
        must(ibv_post_send(end->qp, &wanted, &refused) == 0, "post");
        ibv_wc one{};
        while (ibv_poll_cq(done.get(), 1, &one) == 0) {
        }
    }
    std::printf("rubbish: %d datagrams\n", sent);
}

}  // namespace
}  // namespace inquest::rdma

int main(int argc, char** argv) {
    using namespace inquest;
    if (argc != 7) {
        std::fprintf(stderr, "usage: %s FROM TO PORT CLUSTER MEMBER DATAGRAMS\n", argv[0]);
        return 2;
    }
    try {
        const rdma::Place place{argv[1],
                                argv[2],
                                static_cast<std::uint16_t>(std::atoi(argv[3])),
                                {wire::cluster_tag(argv[4]),
                                 MemberId(static_cast<std::uint16_t>(std::atoi(argv[5]))), 7}};
        rdma::read_and_write(place);
        rdma::flood(place, std::atoi(argv[6]));
        return 0;
    } catch (const std::exception& failure) {
        std::fprintf(stderr, "%s: %s\n", argv[0], failure.what());
        return 1;
    }
}
