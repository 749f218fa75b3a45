// cluster.toml, node.toml, and the values that people type into them or on the command line.
#include "heartbeat/cli/arguments/placed_address.hpp"
#include "heartbeat/cli/text/moment.hpp"
#include "heartbeat/config/address.hpp"
#include "heartbeat/config/duration.hpp"
#include "heartbeat/config/http_endpoint.hpp"
#include "heartbeat/config/reader.hpp"
#include "heartbeat/core/cluster/health_check.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_extended_settings.hpp"
#include "heartbeat/core/cluster/vm_options.hpp"
#include "heartbeat/core/settings/fence_text.hpp"
#include "tests/fuzz/formats.hpp"

namespace inquest::fuzz {
namespace {

void check_cluster(Input input) {
    const auto read = config::read_cluster_alone(std::string(input));
    if (!read) return check_complaints(read.error(), input);
    INQUEST_ASSERT(!config::has_error(read->warnings) && !read->cluster.members.empty());
    const auto saved = config::read_cluster_alone(with_crlf(input));
    INQUEST_ASSERT(saved && saved->cluster.timing == read->cluster.timing);
}

/// node.toml, a form feed, cluster.toml.
void check_node(Input input) {
    const auto [node, cluster] = split(input, '\f');
    const auto read = config::read({std::string(node), std::string(cluster)});
    if (!read) return check_complaints(read.error(), input);
    INQUEST_ASSERT(is_valid_name(read->member(read->self).name));
}

/// A pushed file that may be truncated, a form feed, the agreed one.
void check_pushed(Input input) {
    const auto [pushed, agreed] = split(input, '\f');
    if (!config::read_cluster_alone(std::string(agreed))) return;
    const auto read = config::read_pushed(std::string(pushed), std::string(agreed));
    INQUEST_ASSERT(read ? !read->cluster.members.empty() : !read.error().empty());
}

void check_duration(Input input) {
    const auto length = config::parse_duration(input);
    INQUEST_ASSERT(length ? *length >= Duration::zero() : !length.error().empty());
    if (length && *length <= config::duration_max)
        INQUEST_ASSERT(config::parse_duration(config::duration_text(*length)) == *length);
}

void check_since(Input input) {
    const auto back = cli::parse_since(input, Wall(std::chrono::years(57)));
    INQUEST_ASSERT(back ? *back >= Duration::zero() : !back.error().empty());
}

void check_address(Input input) {
    if (const auto address = config::parse_address(input))
        INQUEST_ASSERT(config::parse_address(address->text) == *address);
    else
        INQUEST_ASSERT(!address.error().what.empty() && !address.error().remedy.empty());
    if (const auto endpoint = config::parse_http_endpoint(input))
        INQUEST_ASSERT(config::parse_http_endpoint(to_text(*endpoint)) == endpoint);
    if (const auto placed = cli::parse_addresses({std::string(input)}))
        INQUEST_ASSERT(config::parse_address(placed->at(0).address).has_value());
    if (const auto placed = cli::parse_devices({std::string(input)}))
        INQUEST_ASSERT(placed->at(0).path + "=" + placed->at(0).device == input);
}

void check_level(Input input) {
    if (const auto level = parse_level(input)) INQUEST_ASSERT(text(*level) == input);
}

void check_health(Input input) {
    const auto check = parse_health_check(input);
    if (!check) return INQUEST_ASSERT(!check.error().empty());
    if (check->kind == HealthCheck::Kind::tcp) INQUEST_ASSERT(check->port != 0);
    if (check->kind == HealthCheck::Kind::http)
        INQUEST_ASSERT(parse_health_check(check->target) == *check);
}

void check_options(Input input) {
    const auto extended = parse_extended_settings(input);
    if (!extended) return;
    INQUEST_ASSERT(extended_settings_text(*extended) == input);
    VmSettings settings;
    settings.options = extended->options;
    INQUEST_ASSERT(migration_timeout(settings) > Duration::zero());
    INQUEST_ASSERT(service_options(settings).after_timeout <= service_time_max);
}

constexpr Format formats[]{
    {"cluster", check_cluster}, {"node", check_node},       {"duration", check_duration},
    {"since", check_since},     {"address", check_address}, {"level", check_level},
    {"health", check_health},   {"options", check_options}, {"pushed", check_pushed},
};

}  // namespace
}  // namespace inquest::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    return inquest::fuzz::check_format(inquest::fuzz::formats, data, size);
}
