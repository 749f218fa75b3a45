// Memory that is read from afar, without the software there (RC queue pairs, one-sided READ): the
// end that looks, and the end that shows.
//
// Each connection has a protection domain and a region of its own, so each has its own remote key,
// which ends with it. What is shown can be read and nothing else.
#pragma once

#include "heartbeat/base/result.hpp"
#include "heartbeat/paths/endpoint.hpp"
#include "rdma/hello.hpp"
#include "rdma/verbs.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

namespace inquest::rdma {

/// What a connection is made with.
struct Ground {
    rdma_event_channel* events = nullptr;
    ibv_cq* completed = nullptr;  ///< where reads are reported
    paths::Endpoint here;         ///< so that the conversation runs over this card; without a port
};

class Window {
 public:
    static constexpr std::size_t bytes_max = 16384;

    /// Begins to connect; events tell how it goes on.
    [[nodiscard]] static Result<std::unique_ptr<Window>> open(const Ground& ground,
                                                              const paths::Endpoint& to);

    /// The next step after its address was found, and the one after its route was.
    [[nodiscard]] Result<void> find_route();
    [[nodiscard]] Result<void> connect(const Hello& hello);
    bool is(const rdma_cm_id* end) const { return end_.get() == end; }
    /// False: what the other end shows is no pulse.
    bool connected(std::span<const std::byte> said);

    /// Asks the card for the first bytes of that memory; its completion has this `number`.
    [[nodiscard]] Result<void> read(std::uint64_t number, std::size_t bytes);
    /// What was read last. Pre: the read was completed.
    std::span<const std::byte> seen() const { return buffer_; }

 private:
    explicit Window(ibv_cq* completed) : completed_(completed) {}
    Result<void> set_up();

    ibv_cq* completed_;
    Whereabouts there_;
    alignas(64) std::array<std::byte, bytes_max> buffer_{};
    Domain domain_;
    Region region_;
    End end_;
};

/// The other end: shows `memory` for as long as it lives.
class Exhibit {
 public:
    /// Pre: `asked` came with a request to connect that was acknowledged. Errors: of the card.
    [[nodiscard]] static Result<std::unique_ptr<Exhibit>> open(End asked, ibv_cq* completed,
                                                               std::span<std::byte> memory);
    bool is(const rdma_cm_id* end) const { return end_.get() == end; }

 private:
    Exhibit() = default;

    Domain domain_;
    Region region_;
    End end_;
};

}  // namespace inquest::rdma
