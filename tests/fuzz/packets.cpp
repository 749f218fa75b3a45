// The small binary formats of the network, the bus and the local sockets.
#include "heartbeat/bus/message.hpp"
#include "heartbeat/paths/frames.hpp"
#include "heartbeat/wire/beats/pulse.hpp"
#include "heartbeat/wire/beats/removal_notice.hpp"
#include "heartbeat/wire/beats/size_probe.hpp"
#include "heartbeat/wire/beats/vlan_probe.hpp"
#include "heartbeat/wire/bus/fence_device_report.hpp"
#include "heartbeat/wire/bus/hypervisor_report.hpp"
#include "heartbeat/wire/bus/probe_request.hpp"
#include "heartbeat/wire/bus/release_note.hpp"
#include "heartbeat/wire/bus/state_disk_report.hpp"
#include "heartbeat/wire/local/guard_packets.hpp"
#include "heartbeat/wire/local/reply_pieces.hpp"
#include "rdma/black_box.hpp"
#include "rdma/hello.hpp"
#include "rdma/parts.hpp"
#include "tests/fuzz/formats.hpp"
#include "tests/fuzz/fuzz_keyring.hpp"
#include "vmguard/life_packets.hpp"

#include <array>
#include <tuple>

namespace inquest::fuzz {
namespace {

/// The input at this length, with a valid MAC at its end.
template <std::size_t Size>
std::array<std::byte, Size> with_mac(Input input, const wire::Keyring& keyring) {
    std::array<std::byte, Size> bytes{};
    std::ranges::copy(bytes_of(input.substr(0, Size)), bytes.begin());
    const wire::Mac mac = keyring.mac(0, std::span(bytes).first(Size - sizeof(wire::Mac)));
    std::ranges::copy_backward(mac, bytes.end());
    return bytes;
}

void check_signed(Input input) {
    static const wire::Keyring keys = fuzz_keyring();
    decode_removal_notice(bytes_of(input), keys);
    decode_vlan_probe(bytes_of(input), keys);
    const auto notice = with_mac<wire::removal_notice_bytes>(input, keys);
    if (const auto read = decode_removal_notice(notice, keys))
        INQUEST_ASSERT(encode(*read, keys, keys.signing()) == notice);
    const auto probe = with_mac<wire::vlan_probe_bytes>(input, keys);
    if (const auto read = decode_vlan_probe(probe, keys))
        INQUEST_ASSERT(encode_vlan_probe(*read, keys) == probe);
    decode_size_probe(bytes_of(input), keys);
    constexpr std::size_t probe_with_one_row = 55;
    if (const auto read = decode_size_probe(with_mac<probe_with_one_row>(input, keys), keys))
        INQUEST_ASSERT(decode_size_probe(encode_size_probe(*read, 0, keys), keys) == read);
    auto pulse = with_mac<wire::pulse_bytes>(input, keys);
    if (const auto read = decode_pulse(pulse, keys)) {
        encode(*read, keys, pulse);
        INQUEST_ASSERT(decode_pulse(pulse, keys) == read);
    }
}

void check_bus(Input input) {
    const auto bytes = bytes_of(input);
    const bus::Route route{wire::cluster_tag("fuzz"), MemberId(1), MemberId(2)};
    const MemberId sender = bus::sender_of(bytes), receiver = bus::receiver_of(bytes);
    const auto message = decode(bytes, route);
    if (!message) return;
    INQUEST_ASSERT(sender == route.sender && receiver == route.receiver);
    INQUEST_ASSERT(std::ranges::equal(encode(route, message->kind, message->body.size()),
                                      bytes.first(bus::header_bytes)));
}

void check_report(Input input) {
    const auto bytes = bytes_of(input.substr(0, wire::report_bytes_max));
    if (const auto read = wire::decode_fence_device_report(bytes))
        INQUEST_ASSERT(wire::decode_fence_device_report(encode(*read)).has_value());
    if (const auto read = wire::decode_state_disk_report(bytes))
        INQUEST_ASSERT(wire::decode_state_disk_report(encode(*read)).value().state == read->state);
    if (const auto read = wire::decode_probe_request(bytes))
        INQUEST_ASSERT(std::ranges::equal(encode_probe_request(*read), bytes));
    if (const auto read = wire::decode_release(bytes))
        INQUEST_ASSERT(std::ranges::equal(wire::encode_release(*read), bytes));
    if (const auto read = wire::decode_hypervisor_report(bytes)) {
        for (const wire::Bytes& body : encode(*read))
            INQUEST_ASSERT(wire::decode_hypervisor_report(body).has_value());
    }
    if (const auto read = wire::decode_disk_report(bytes)) {
        for (const wire::Bytes& body : encode(*read))
            INQUEST_ASSERT(wire::decode_disk_report(body).has_value());
    }
}

void check_life(Input input) {
    using vmguard::EchoFamily;
    const bool is_ipv4 = is_echo_reply(EchoFamily::ipv4, 7, bytes_of(input));
    const bool is_ipv6 = is_echo_reply(EchoFamily::ipv6, 7, bytes_of(input));
    INQUEST_ASSERT(!is_ipv4 || !is_ipv6);
    if (vmguard::is_arp_reply({192, 0, 2, 80}, bytes_of(input)))
        INQUEST_ASSERT(!vmguard::is_arp_reply({192, 0, 2, 81}, bytes_of(input)));
}

void check_frame(Input input) {
    const paths::FrameHeader header({2, 0, 0, 0, 0, 1}, {0, 7740});
    if (const auto datagram = header.open(bytes_of(input)))
        INQUEST_ASSERT(paths::FrameHeader::size + datagram->size() <= input.size());
}

void check_rdma(Input input) {
    if (const auto read = rdma::decode_hello(bytes_of(input)))
        INQUEST_ASSERT(rdma::decode_hello(encode(*read)) == read);
    if (const auto read = rdma::decode_whereabouts(bytes_of(input)))
        INQUEST_ASSERT(rdma::decode_whereabouts(encode(*read)) == read);
    const auto lines = rdma::read_box(bytes_of(input), 4);
    INQUEST_ASSERT(lines.size() <= 4 && std::ranges::none_of(lines, has_control));
}

/// The parts of long messages, with form feeds between them.
void check_parts(Input input) {
    rdma::Joiner joiner;
    wire::GuardInbox inbox;
    std::string reply;
    for (Input part, rest = input; !rest.empty();) {
        std::tie(part, rest) = split(rest, '\f');
        if (const auto whole = joiner.take(bytes_of(part)))
            INQUEST_ASSERT(whole->bytes.size() < input.size());
        if (const auto whole = inbox.take(bytes_of(part)))
            INQUEST_ASSERT(whole->size() <= input.size());
        if (wire::add_piece(reply, std::string(part))) reply.clear();
    }
}

constexpr Format formats[]{
    {"signed", check_signed}, {"bus", check_bus},   {"report", check_report}, {"life", check_life},
    {"frame", check_frame},   {"rdma", check_rdma}, {"parts", check_parts},
};

}  // namespace
}  // namespace inquest::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    return inquest::fuzz::check_format(inquest::fuzz::formats, data, size);
}
