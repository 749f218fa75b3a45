// The JSON of a fence device, which the jobs of inquest-fenced and its check of a configuration
// share. Private to this module.
#pragma once

#include "heartbeat/wire/local/fence_line.hpp"
#include "heartbeat/wire/local/json_forms.hpp"

#include <algorithm>
#include <cstddef>
#include <string_view>

namespace inquest::wire {

/// The name of an agent's option or of an environment variable.
struct OptionName {
    bool accepts(std::string_view name) const {
        const bool is_plain = std::all_of(name.begin(), name.end(), [](char letter) {
            return (letter >= 'a' && letter <= 'z') || (letter >= 'A' && letter <= 'Z') ||
                   (letter >= '0' && letter <= '9') || letter == '_' || letter == '-';
        });
        return is_plain && !name.empty() && name.size() <= fence_word_bytes_max;
    }
};

constexpr form::Map<OptionName, form::Line> options_form(std::size_t count_max,
                                                         std::size_t value_bytes_max) {
    return {count_max, {}, {0, value_bytes_max}, "has what is no name with one line"};
}

inline constexpr form::Line fence_name_form{1, fence_word_bytes_max};

template <typename Pack>
void json_fields(Pack& pack, typename Pack::template Of<AgentDevice>& device) {
    pack.field("name", device.name, fence_name_form);
    pack.field("agent", device.agent, fence_name_form);
    pack.field("options", device.options, options_form(fence_options_max, fence_word_bytes_max));
    pack.field("secrets", device.secrets, form::Line{0, fence_word_bytes_max});
}

struct DeviceForm {
    nlohmann::json write(const AgentDevice& device) const { return write_object(device); }
    JsonResult read(const JsonField& field, AgentDevice& device) const {
        constexpr std::size_t device_fields = 4;
        if (JsonResult result = form::check_object(field, device_fields); !result) return result;
        if (field.value.empty()) return field.error("is empty");
        if (const JsonResult result = read_object(field.value, device); !result)
            return tl::unexpected("in " + field.label + ": " + result.error());
        return {};
    }
};

}  // namespace inquest::wire
