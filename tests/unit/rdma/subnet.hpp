// A simulated InfiniBand or RoCE subnet behind the functions of librdmacm and libibverbs, which
// subnet.cpp defines in place of the libraries. It has no threads and no delays.
#pragma once

#include <cstdint>
#include <infiniband/verbs.h>
#include <list>
#include <map>
#include <string>

namespace inquest::rdma::subnet {

struct Adapter {
    /// mlx4 counts up from the same number at each boot (mlx4_bitmap_alloc_range).
    static constexpr std::uint32_t first_pair = 0x208;

    ibv_device device{};
    std::uint32_t next_pair = first_pair;
};

struct Port {
    Adapter* adapter = nullptr;
    std::uint8_t number = 1;
    std::uint16_t lid = 0;
    ibv_port_state state = IBV_PORT_ACTIVE;
    std::uint64_t mac = 0;  ///< RoCE only, which has no LIDs
    int gid_index = 2;      ///< of the GID of its IP address; -1: that GID is deleted
    /// Without it soft-RoCE finds no route, and fails each send (rxe_requester).
    bool has_address = true;
    /// Such a failure on queue pair 1 flushes its receives, which nobody posts again
    /// (ib_mad_recv_done). The connection manager then hears nothing.
    bool is_manager_deaf = false;
};

/// Only one exists at a time, and it outlives its users.
struct Subnet {
    Subnet();
    ~Subnet();
    Subnet(const Subnet&) = delete;
    Subnet& operator=(const Subnet&) = delete;

    Adapter& add_adapter();
    /// Each open context of the port's card gets the event (ib_uverbs_init_async_event_file).
    static void raise(const Port& port, ibv_event_type what);

    std::list<Adapter> adapters;
    std::map<std::string, Port> ports;  ///< by their IPoIB addresses
    bool has_provider = true;           ///< ibverbs-providers is installed
    int address_requests = 0;           ///< for datagram addresses, so far
};

}  // namespace inquest::rdma::subnet
