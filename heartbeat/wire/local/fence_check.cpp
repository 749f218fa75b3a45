#include "heartbeat/wire/local/fence_check.hpp"

#include "heartbeat/wire/local/fence_json.hpp"

#include <algorithm>

namespace inquest::wire {
namespace {

std::string numbered_entry(const std::string&, std::size_t number) {
    return "entry " + std::to_string(number);
}

}  // namespace

template <typename Pack>
void json_fields(Pack& pack, typename Pack::template Of<CheckedDevice>& device) {
    using form::Line;
    pack.field("device", device.device, DeviceForm{});
    pack.field("proves", device.proves, form::Choice{});
    pack.field("nodes", device.nodes,
               form::List<Line>{members_max, fence_name_form, "has what is no name"});
    pack.field("plugs", device.plugs,
               form::Map<Line, Line>{members_max, fence_name_form, fence_name_form,
                                     "has what is no node with a plug"});
    pack.field("timeout_ms", device.timeout,
               form::Milliseconds{fence_timeout_min, fence_timeout_max});
}

template <typename Pack>
void json_fields(Pack& pack, typename Pack::template Of<std::vector<CheckedDevice>>& devices) {
    pack.field("devices", devices, form::ObjectList{fence_devices_max, numbered_entry});
}

template <typename Pack>
void json_fields(Pack& pack, typename Pack::template Of<DeviceComplaint>& complaint) {
    pack.field("device", complaint.device, form::Prose{fence_word_bytes_max});
    pack.field("option", complaint.option, form::Prose{fence_word_bytes_max});
    pack.field("severity", complaint.severity, form::Choice{});
    pack.field("what", complaint.what, form::Prose{agent_why_bytes_max});
    pack.field("why", complaint.why, form::Prose{agent_why_bytes_max});
    pack.field("remedy", complaint.remedy, form::Prose{agent_why_bytes_max});
}

template <typename Pack>
void json_fields(Pack& pack, typename Pack::template Of<std::vector<DeviceComplaint>>& complaints) {
    pack.field("complaints", complaints, form::ObjectList{fence_complaints_max, numbered_entry});
}

std::string to_text(const std::vector<CheckedDevice>& devices) {
    return on_one_line(write_object(devices));
}

std::string to_text(const std::vector<DeviceComplaint>& complaints) {
    std::vector<DeviceComplaint> first = complaints;
    first.resize(std::min(first.size(), fence_complaints_max));
    return on_one_line(write_object(first));
}

tl::expected<std::vector<CheckedDevice>, std::string> parse_checked_devices(std::string_view text) {
    return parse_object<std::vector<CheckedDevice>>(text, fence_check_bytes_max);
}

tl::expected<std::vector<DeviceComplaint>, std::string> parse_device_complaints(
    std::string_view text) {
    return parse_object<std::vector<DeviceComplaint>>(text, fence_check_bytes_max);
}

}  // namespace inquest::wire
