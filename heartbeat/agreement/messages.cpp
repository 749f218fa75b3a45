#include "heartbeat/agreement/messages.hpp"

#include "heartbeat/wire/bus/cluster_codec.hpp"
#include "heartbeat/wire/bus/memory_fields.hpp"

namespace inquest::agreement {
namespace {

constexpr std::uint8_t version = 1;
constexpr std::uint8_t an_entry = 1;
constexpr std::uint8_t a_report = 2;
constexpr std::uint8_t a_level = 4;
constexpr std::uint8_t a_power_off_report = 5;
constexpr std::uint8_t a_resource_report = 6;
constexpr std::uint8_t a_finding = 7;
constexpr std::uint8_t a_grant_age = 8;
constexpr std::uint8_t a_log_query = 9;
constexpr std::uint8_t a_loading_report = 10;
constexpr std::uint8_t a_reply = 1;
constexpr std::uint8_t a_clock = 2;
constexpr std::uint8_t a_log_status = 3;

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<ProgressReport>& report) {
    pack.number(report.index);
    pack.number(report.hash);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<LoadingReport>& report) {
    pack.number(report.index);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<ResourceReport>& report) {
    auto& resources = report.resources;
    pack.number(resources.as_of);
    pack.word(resources.ready, 2);
    pack.number(resources.memory.available_mib);
    pack.number(resources.vcpus);
    pack.number(resources.starting);
    pack.list(resources.copies, placement::copies_max, [&](auto& vm) { pack.fixed(vm); });
    pack.number(resources.memory.total_mib);
    wire::memory_details(pack, resources.memory);
    pack.word(resources.reports_preflight, 2);
    pack.number(report.findings_digest);
    pack.number(report.findings);
    pack.word(report.has_coordinator, 2);
    pack.word(resources.evacuates, 2);
    pack.optional(resources.starting_priority, [&](auto& priority) { pack.number(priority); });
    pack.number(resources.unguarded_vms);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<FindingReport>& report) {
    pack.number(report.digest);
    pack.word(report.finding.kind, placement::finding_kinds);
    pack.text(report.finding.text, placement::finding_text_bytes_max);
    pack.number(report.finding.number);
    pack.list(report.finding.vms, placement::finding_vms_max, [&](auto& vm) { pack.fixed(vm); });
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<LevelReport>& report) {
    pack.number(report.level);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<PowerOffReport>& seen) {
    pack.number(seen.member);
    pack.number(seen.incarnation);
    pack.text(seen.device, fence_name_bytes_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<GrantAgeReport>& report) {
    pack.number(report.member);
    pack.number(report.condemnation);
    pack.length(report.age);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<Reply>& reply) {
    pack.number(reply.request);
    pack.number(reply.term);
    pack.word(reply.refusal, entry_refusals);
    pack.word(reply.blocker, blockers);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<ClockReport>& clock) {
    pack.number(clock.wall_seconds);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<LogQuery>& query) {
    pack.number(query.nonce);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<LogStatus>& status) {
    pack.number(status.nonce);
    pack.number(status.term);
    pack.number(status.last_term);
    pack.number(status.last_index);
    pack.list(status.voters, 2 * voters_max, [&](auto& voter) { pack.number(voter); });
    pack.word(status.leads_without_asker, 2);
    pack.number(status.level);
}

/// Behind version and kind there is nothing but the message.
template <typename Message, typename Any>
std::optional<Any> decode_as(std::span<const std::byte> bytes) {
    Message message{};
    wire::Reader reader(bytes);
    fields(reader, message);
    return reader.complete() ? std::optional<Any>(message) : std::nullopt;
}

/// The kind of message; 0, which is none, where it is of another version.
std::uint8_t kind_of(std::span<const std::byte> bytes) {
    if (bytes.size() < 2 || std::to_integer<std::uint8_t>(bytes[0]) != version) return 0;
    return std::to_integer<std::uint8_t>(bytes[1]);
}

}  // namespace

wire::Bytes encode(const Request& request) {
    wire::Bytes bytes;
    wire::Writer writer(bytes);
    writer.number(version);
    if (const auto* entry = std::get_if<ClusterEntry>(&request)) {
        writer.number(an_entry);
        const wire::Bytes inner = wire::encode(*entry);
        bytes.insert(bytes.end(), inner.begin(), inner.end());
    } else if (const auto* report = std::get_if<ProgressReport>(&request)) {
        writer.number(a_report);
        fields(writer, *report);
    } else if (const auto* loading = std::get_if<LoadingReport>(&request)) {
        writer.number(a_loading_report);
        fields(writer, *loading);
    } else if (const auto* resources = std::get_if<ResourceReport>(&request)) {
        writer.number(a_resource_report);
        fields(writer, *resources);
    } else if (const auto* finding = std::get_if<FindingReport>(&request)) {
        writer.number(a_finding);
        fields(writer, *finding);
    } else if (const auto* seen = std::get_if<PowerOffReport>(&request)) {
        writer.number(a_power_off_report);
        fields(writer, *seen);
    } else if (const auto* age = std::get_if<GrantAgeReport>(&request)) {
        writer.number(a_grant_age);
        fields(writer, *age);
    } else if (const auto* query = std::get_if<LogQuery>(&request)) {
        writer.number(a_log_query);
        fields(writer, *query);
    } else {
        writer.number(a_level);
        fields(writer, std::get<LevelReport>(request));
    }
    return bytes;
}

std::optional<Request> decode_request(std::span<const std::byte> bytes) {
    const std::uint8_t kind = kind_of(bytes);
    if (kind == a_report) return decode_as<ProgressReport, Request>(bytes.subspan(2));
    if (kind == a_loading_report) return decode_as<LoadingReport, Request>(bytes.subspan(2));
    if (kind == a_resource_report) return decode_as<ResourceReport, Request>(bytes.subspan(2));
    if (kind == a_finding) return decode_as<FindingReport, Request>(bytes.subspan(2));
    if (kind == a_level) return decode_as<LevelReport, Request>(bytes.subspan(2));
    if (kind == a_power_off_report) return decode_as<PowerOffReport, Request>(bytes.subspan(2));
    if (kind == a_grant_age) return decode_as<GrantAgeReport, Request>(bytes.subspan(2));
    if (kind == a_log_query) return decode_as<LogQuery, Request>(bytes.subspan(2));
    if (kind != an_entry) return std::nullopt;
    const auto entry = wire::decode_entry(bytes.subspan(2));
    return entry ? std::optional<Request>(*entry) : std::nullopt;
}

wire::Bytes encode(const Answer& answer) {
    wire::Bytes bytes;
    wire::Writer writer(bytes);
    writer.number(version);
    if (const auto* reply = std::get_if<Reply>(&answer)) {
        writer.number(a_reply);
        fields(writer, *reply);
    } else if (const auto* status = std::get_if<LogStatus>(&answer)) {
        writer.number(a_log_status);
        fields(writer, *status);
    } else {
        writer.number(a_clock);
        fields(writer, std::get<ClockReport>(answer));
    }
    return bytes;
}

std::optional<Answer> decode_answer(std::span<const std::byte> bytes) {
    switch (kind_of(bytes)) {
        case a_reply: return decode_as<Reply, Answer>(bytes.subspan(2));
        case a_clock: return decode_as<ClockReport, Answer>(bytes.subspan(2));
        case a_log_status: return decode_as<LogStatus, Answer>(bytes.subspan(2));
        default: return std::nullopt;
    }
}

}  // namespace inquest::agreement
