#include "heartbeat/daemon/membership/ledger_port.hpp"

#include "heartbeat/base/service/clocks.hpp"

#include <fmt/format.h>
#include <sodium.h>

#include <utility>

namespace inquest::daemon {

std::uint64_t random_id() {
    std::uint64_t number = 0;
    while (number == 0) ::randombytes_buf(&number, sizeof number);
    return number;
}

RequestId LedgerPort::ask(ClusterEntry::Body body, Duration time) {
    const RequestId request(random_id());
    submit(request, std::move(body), time);
    return request;
}

void LedgerPort::ask_tracked(std::optional<RequestId>& open, ClusterEntry::Body body,
                             Duration time) {
    open = RequestId(random_id());
    submit(*open, std::move(body), time);
}

void LedgerPort::broadcast(bus::Kind kind, const wire::Bytes& body) {
    for (const AgreedMember& member : state().members) {
        if (member.id != identity().self) send(member.id, kind, body);
    }
}

std::string LedgerPort::name_of(MemberId member) const {
    if (const AgreedMember* known = state().member(member)) return known->name;
    if (const Tombstone* gone = state().tombstone(member)) return gone->name;
    return fmt::format("member-{}", member.value);
}

Transition LedgerPort::transition(Transition::Kind kind) const {
    return {.kind = kind, .when = read_clocks().now, .observer = name(), .peer = name()};
}

}  // namespace inquest::daemon
