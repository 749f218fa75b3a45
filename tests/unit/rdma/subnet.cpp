#if __has_include(<rdma/rdma_cma.h>)
#include "tests/unit/rdma/subnet.hpp"

#include "heartbeat/base/assert.hpp"
#include "heartbeat/base/descriptor.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <cerrno>
#include <cstring>
#include <deque>
#include <rdma/rdma_cma.h>
#include <sys/eventfd.h>
#include <vector>

namespace inquest::rdma::subnet {
namespace {

struct WithDescriptor {
    Descriptor descriptor{::eventfd(0, EFD_CLOEXEC)};
};
struct DeviceContext : ibv_context, WithDescriptor {
    std::deque<ibv_async_event> events;
};
struct CompletionChannel : ibv_comp_channel, WithDescriptor {};
struct CompletionQueue : ibv_cq {
    std::deque<ibv_wc> done;
};
struct AddressHandle : ibv_ah {
    std::uint16_t lid = 0;
    std::uint64_t mac = 0;
};
struct QueuePair : ibv_qp {
    std::deque<std::pair<std::uint64_t, ibv_sge>> receives;
};
struct CmEvent : rdma_cm_event {
    std::vector<char> data;
};
struct EventChannel : rdma_event_channel, WithDescriptor {
    std::list<CmEvent> events;
};
struct Id : rdma_cm_id {
    Port* port = nullptr;
    Port* destination = nullptr;
    Id* other = nullptr;
    bool listens = false;
};

Subnet* current = nullptr;
std::list<DeviceContext> contexts;
std::map<const Adapter*, ibv_context*> shared_contexts;
std::list<Id> ids;

int fail_with(int error) {
    errno = error;
    return -1;
}

Id& id_of(rdma_cm_id* id) { return *static_cast<Id*>(id); }
bool is_active(const Port* port) { return port != nullptr && port->state == IBV_PORT_ACTIVE; }
bool is_connected(const Id& id) {
    return id.other != nullptr && is_active(id.port) && is_active(id.other->port);
}

char* memory_at(std::uint64_t address) {
    return reinterpret_cast<char*>(address);  // NOLINT(performance-no-int-to-ptr)
}

Port* port_at(const sockaddr* address) {
    std::array<char, INET_ADDRSTRLEN> text{};
    ::inet_ntop(AF_INET, &reinterpret_cast<const sockaddr_in*>(address)->sin_addr, text.data(),
                text.size());
    return &current->ports.at(text.data());
}

/// The IPv4 address, mapped into IPv6 (rdma_ip2gid).
ibv_gid gid_of(const Port& port) {
    ibv_gid gid{};
    for (const auto& [address, each] : current->ports) {
        if (&each == &port) ::inet_pton(AF_INET6, ("::ffff:" + address).c_str(), gid.raw);
    }
    return gid;
}

/// All identifiers on one card share a context, which stays open (ucma_init_device).
void attach(Id& id, Port* port) {
    ibv_context*& shared = shared_contexts[port->adapter];
    if (shared == nullptr) shared = ibv_open_device(&port->adapter->device);
    id.port = port;
    id.route.addr.addr.ibaddr.sgid = gid_of(*port);
    id.verbs = shared;
    id.port_num = port->number;
}

/// The receiver gets the message's whole field, however little was sent (ib_cm_data_size). A
/// request loses the connection manager's own header (cma_ib_req_handler).
std::size_t private_data_bytes(const Id& id, rdma_cm_event_type what) {
    constexpr std::size_t header = 36;
    const bool is_datagram = id.ps == RDMA_PS_UDP;
    if (what == RDMA_CM_EVENT_CONNECT_REQUEST) return (is_datagram ? 216U : 92U) - header;
    return is_datagram ? 136U : 196U;
}

CmEvent& post(Id& about, rdma_cm_event_type what, const rdma_conn_param* said = nullptr) {
    CmEvent& event = static_cast<EventChannel*>(about.channel)->events.emplace_back();
    event.id = &about;
    event.event = what;
    if (said != nullptr) {
        const char* const data = static_cast<const char*>(said->private_data);
        event.data.assign(data, data + said->private_data_len);
        INQUEST_ASSERT(event.data.size() <= private_data_bytes(about, what));
        event.data.resize(private_data_bytes(about, what));
    }
    return event;
}

void complete(ibv_cq* queue, std::uint64_t number, std::uint32_t bytes, ibv_wc_status status) {
    ibv_wc& done = static_cast<CompletionQueue*>(queue)->done.emplace_back();
    done.wr_id = number;
    done.byte_len = bytes;
    done.status = status;
}

int poll_queue(ibv_cq* queue, int most, ibv_wc* to) {
    auto& done = static_cast<CompletionQueue*>(queue)->done;
    int count = 0;
    for (; count < most && !done.empty(); done.pop_front()) to[count++] = done.front();
    return count;
}

/// A datagram goes to the LID or MAC of its address handle, and is lost silently if no port has
/// that.
void deliver_datagram(const ibv_send_wr& send) {
    constexpr std::uint32_t route_header = 40;
    for (const Id& id : ids) {
        if (id.qp == nullptr || id.qp->qp_num != send.wr.ud.remote_qpn || !is_active(id.port) ||
            id.port->lid != static_cast<AddressHandle*>(send.wr.ud.ah)->lid ||
            id.port->mac != static_cast<AddressHandle*>(send.wr.ud.ah)->mac)
            continue;
        auto& receives = static_cast<QueuePair*>(id.qp)->receives;
        if (receives.empty()) return;
        const ibv_sge& from = *send.sg_list;
        std::memcpy(memory_at(receives.front().second.addr) + route_header, memory_at(from.addr),
                    from.length);
        complete(id.qp->recv_cq, receives.front().first, route_header + from.length,
                 IBV_WC_SUCCESS);
        receives.pop_front();
    }
}

int post_send(ibv_qp* pair, ibv_send_wr* send, ibv_send_wr**) {
    const Id& id = *static_cast<Id*>(pair->qp_context);
    const ibv_sge& local = *send->sg_list;
    ibv_wc_status status = IBV_WC_SUCCESS;
    if (!id.port->has_address) {
        status = IBV_WC_LOC_QP_OP_ERR;
    } else if (send->opcode == IBV_WR_SEND) {
        if (is_active(id.port)) deliver_datagram(*send);
    } else if (is_connected(id)) {
        std::memcpy(memory_at(local.addr), memory_at(send->wr.rdma.remote_addr), local.length);
    } else {
        status = IBV_WC_RETRY_EXC_ERR;
    }
    complete(pair->send_cq, send->wr_id, local.length, status);
    return 0;
}

int post_receive(ibv_qp* pair, ibv_recv_wr* receive, ibv_recv_wr**) {
    static_cast<QueuePair*>(pair)->receives.emplace_back(receive->wr_id, *receive->sg_list);
    return 0;
}

template <typename Whole, typename Part>
int release(Part* part) {
    delete static_cast<Whole*>(part);
    return 0;
}

}  // namespace

Subnet::Subnet() { current = this; }

Subnet::~Subnet() {
    INQUEST_ASSERT(ids.empty() && contexts.size() == shared_contexts.size());
    contexts.clear();
    shared_contexts.clear();
    current = nullptr;
}

Adapter& Subnet::add_adapter() {
    Adapter& adapter = adapters.emplace_back();
    std::string("mlx4_0").copy(adapter.device.name, sizeof adapter.device.name - 1);
    return adapter;
}

void Subnet::raise(const Port& port, ibv_event_type what) {
    for (DeviceContext& context : contexts) {
        if (context.device != &port.adapter->device) continue;
        ibv_async_event& event = context.events.emplace_back();
        event.event_type = what;
        event.element.port_num = port.number;
    }
}

// A function with C linkage is the same in every namespace. The parentheses around a name keep
// verbs.h's macro of that name away.
extern "C" {

// ---- librdmacm ----------------------------------------------------------------------------------

/// sync_devices_list fails with ENODEV if libibverbs has a provider for no device.
rdma_event_channel* rdma_create_event_channel() {
    errno = ENODEV;
    if (!current->has_provider) return nullptr;
    auto* const channel = new EventChannel{};
    channel->fd = channel->descriptor.get();
    return channel;
}

void rdma_destroy_event_channel(rdma_event_channel* channel) { release<EventChannel>(channel); }

int rdma_get_cm_event(rdma_event_channel* channel, rdma_cm_event** event) {
    auto& events = static_cast<EventChannel*>(channel)->events;
    if (events.empty()) return fail_with(EAGAIN);
    auto* const next = new CmEvent(std::move(events.front()));
    events.pop_front();
    // The parameters of both port spaces begin with the private data.
    next->param.conn.private_data = next->data.data();
    next->param.conn.private_data_len = static_cast<std::uint8_t>(next->data.size());
    *event = next;
    return 0;
}

int rdma_ack_cm_event(rdma_cm_event* event) { return release<CmEvent>(event); }

int rdma_create_id(rdma_event_channel* channel, rdma_cm_id** id, void*, rdma_port_space ps) {
    *id = &ids.emplace_back();
    (*id)->channel = channel;
    (*id)->ps = ps;
    return 0;
}

/// The kernel drops the identifier's unread events, and the requests that wait for a listener.
int rdma_destroy_id(rdma_cm_id* id) {
    Id& ending = id_of(id);
    if (ending.ps == RDMA_PS_TCP && is_connected(ending)) {
        if (ending.port->has_address)
            post(*ending.other, RDMA_CM_EVENT_DISCONNECTED);
        else if (ending.port->gid_index >= 0)
            ending.port->is_manager_deaf = true;
    }
    if (ending.other != nullptr) ending.other->other = nullptr;
    auto& events = static_cast<EventChannel*>(id->channel)->events;
    std::vector<rdma_cm_id*> requests;
    for (const CmEvent& event : events) {
        if (event.listen_id == id) requests.push_back(event.id);
    }
    events.remove_if([&](const CmEvent& event) { return event.id == id; });
    ids.remove_if([&](const Id& each) { return &each == id; });
    for (rdma_cm_id* const request : requests) rdma_destroy_id(request);
    return 0;
}

int rdma_bind_addr(rdma_cm_id* id, sockaddr* addr) {
    if (!port_at(addr)->has_address) return fail_with(EADDRNOTAVAIL);
    attach(id_of(id), port_at(addr));
    return 0;
}

int rdma_listen(rdma_cm_id* id, int) {
    id_of(id).listens = true;
    return 0;
}

int rdma_set_option(rdma_cm_id*, int, int, void*, std::size_t) { return 0; }

/// An address that does not answer gives ADDR_ERROR only after the timeout. BeatExchange has given
/// up by then, so only a connection gets the event.
int rdma_resolve_addr(rdma_cm_id* id, sockaddr* src_addr, sockaddr* dst_addr, int) {
    Id& own = id_of(id);
    attach(own, port_at(src_addr));
    own.destination = port_at(dst_addr);
    if (is_active(own.destination))
        post(own, RDMA_CM_EVENT_ADDR_RESOLVED);
    else if (id->ps == RDMA_PS_TCP)
        post(own, RDMA_CM_EVENT_ADDR_ERROR);
    return 0;
}

int rdma_resolve_route(rdma_cm_id* id, int) {
    post(id_of(id), RDMA_CM_EVENT_ROUTE_RESOLVED);
    return 0;
}

int rdma_connect(rdma_cm_id* id, rdma_conn_param* conn_param) {
    Id& own = id_of(id);
    if (id->ps == RDMA_PS_UDP) ++current->address_requests;
    const auto listener = std::find_if(ids.begin(), ids.end(), [&](const Id& each) {
        return each.listens && each.port == own.destination && each.ps == id->ps;
    });
    if (listener == ids.end() || own.port->is_manager_deaf || own.destination->is_manager_deaf) {
        post(own, id->ps == RDMA_PS_UDP ? RDMA_CM_EVENT_UNREACHABLE : RDMA_CM_EVENT_REJECTED);
        return 0;
    }
    rdma_cm_id* made = nullptr;
    rdma_create_id(listener->channel, &made, nullptr, id->ps);
    own.other = &id_of(made);
    own.other->other = &own;
    attach(*own.other, own.destination);
    post(*own.other, RDMA_CM_EVENT_CONNECT_REQUEST, conn_param).listen_id = &*listener;
    return 0;
}

/// A datagram address has the LID of the path record at that time (cma_sidr_rep_handler).
int rdma_accept(rdma_cm_id* id, rdma_conn_param* conn_param) {
    const Id& own = id_of(id);
    if (!is_connected(own)) return 0;
    CmEvent& event = post(*own.other, RDMA_CM_EVENT_ESTABLISHED, conn_param);
    if (id->ps != RDMA_PS_UDP) return 0;
    event.param.ud.ah_attr.dlid = own.port->lid;
    event.param.ud.ah_attr.grh.dgid = gid_of(*own.port);
    event.param.ud.qp_num = conn_param->qp_num;
    return 0;
}

int rdma_reject(rdma_cm_id* id, const void*, std::uint8_t) {
    Id& own = id_of(id);
    if (own.other == nullptr) return 0;
    post(*own.other, id->ps == RDMA_PS_UDP ? RDMA_CM_EVENT_UNREACHABLE : RDMA_CM_EVENT_REJECTED);
    own.other->other = nullptr;
    own.other = nullptr;
    return 0;
}

int rdma_create_qp(rdma_cm_id* id, ibv_pd*, ibv_qp_init_attr* qp_init_attr) {
    id->qp = new QueuePair{};
    id->qp->context = id->verbs;
    id->qp->qp_context = &id_of(id);
    id->qp->qp_num = id_of(id).port->adapter->next_pair++;
    id->qp->send_cq = qp_init_attr->send_cq;
    id->qp->recv_cq = qp_init_attr->recv_cq;
    return 0;
}

void rdma_destroy_qp(rdma_cm_id* id) {
    release<QueuePair>(id->qp);
    id->qp = nullptr;
}

// ---- libibverbs ---------------------------------------------------------------------------------

ibv_context* ibv_open_device(ibv_device* device) {
    DeviceContext& context = contexts.emplace_back();
    context.device = device;
    context.async_fd = context.descriptor.get();
    context.ops.poll_cq = poll_queue;
    context.ops.req_notify_cq = [](ibv_cq*, int) { return 0; };
    context.ops.post_send = post_send;
    context.ops.post_recv = post_receive;
    return &context;
}

int ibv_close_device(ibv_context* context) {
    contexts.remove_if([&](const DeviceContext& each) { return &each == context; });
    return 0;
}

int ibv_get_async_event(ibv_context* context, ibv_async_event* event) {
    auto& events = static_cast<DeviceContext*>(context)->events;
    if (events.empty()) return fail_with(EAGAIN);
    *event = events.front();
    events.pop_front();
    return 0;
}

void ibv_ack_async_event(ibv_async_event*) {}

int(ibv_query_port)(ibv_context* context, std::uint8_t port_num, _compat_ibv_port_attr* port_attr) {
    auto& answer = *reinterpret_cast<ibv_port_attr*>(port_attr);
    for (const auto& [address, port] : current->ports) {
        if (&port.adapter->device != context->device || port.number != port_num) continue;
        answer.state = port.state;
        answer.active_mtu = IBV_MTU_2048;
        answer.link_layer = port.mac == 0 ? IBV_LINK_LAYER_INFINIBAND : IBV_LINK_LAYER_ETHERNET;
        answer.gid_tbl_len = 8;
        return 0;
    }
    return EINVAL;
}

/// An unused entry reads as zeros.
int ibv_query_gid(ibv_context* context, std::uint8_t port_num, int index, ibv_gid* gid) {
    *gid = {};
    for (const auto& [address, port] : current->ports) {
        if (&port.adapter->device == context->device && port.number == port_num &&
            port.gid_index == index)
            *gid = gid_of(port);
    }
    return 0;
}

ibv_pd* ibv_alloc_pd(ibv_context*) { return new ibv_pd{}; }
int ibv_dealloc_pd(ibv_pd* pd) { return release<ibv_pd>(pd); }
ibv_mr*(ibv_reg_mr)(ibv_pd*, void*, std::size_t, int) { return new ibv_mr{}; }
ibv_mr* ibv_reg_mr_iova2(ibv_pd*, void*, std::size_t, std::uint64_t, unsigned) {
    return new ibv_mr{};
}
int ibv_dereg_mr(ibv_mr* mr) { return release<ibv_mr>(mr); }

/// The MAC is resolved once, here (ib_resolve_eth_dmac).
ibv_ah* ibv_create_ah(ibv_pd*, ibv_ah_attr* attr) {
    auto* const handle = new AddressHandle{{}, attr->dlid};
    for (const auto& [address, port] : current->ports) {
        if (gid_of(port).global.interface_id == attr->grh.dgid.global.interface_id)
            handle->mac = port.mac;
    }
    return handle;
}
int ibv_destroy_ah(ibv_ah* ah) { return release<AddressHandle>(ah); }

ibv_comp_channel* ibv_create_comp_channel(ibv_context*) {
    auto* const channel = new CompletionChannel{};
    channel->fd = channel->descriptor.get();
    return channel;
}
int ibv_destroy_comp_channel(ibv_comp_channel* channel) {
    return release<CompletionChannel>(channel);
}
int ibv_get_cq_event(ibv_comp_channel*, ibv_cq**, void**) { return fail_with(EAGAIN); }

ibv_cq* ibv_create_cq(ibv_context* context, int, void*, ibv_comp_channel*, int) {
    auto* const queue = new CompletionQueue{};
    queue->context = context;
    return queue;
}

/// The kernel would refuse with EBUSY, and the queue would leak.
int ibv_destroy_cq(ibv_cq* cq) {
    for (const Id& id : ids)
        INQUEST_ASSERT(id.qp == nullptr || (id.qp->send_cq != cq && id.qp->recv_cq != cq));
    return release<CompletionQueue>(cq);
}

}  // extern "C"

}  // namespace inquest::rdma::subnet
#endif
