#include "heartbeat/wire/local/json_fields.hpp"

namespace inquest::wire {

std::string on_one_line(const nlohmann::json& json) {
    return json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

nlohmann::json parse_json(std::string_view text, std::size_t bytes_max) {
    constexpr bool exceptions = false;
    if (text.size() > bytes_max) return nlohmann::json(nlohmann::json::value_t::discarded);
    return nlohmann::json::parse(text.begin(), text.end(), nullptr, exceptions);
}

JsonReader::JsonReader(const nlohmann::json& object) : object_(object) {
    if (!object_.is_object()) result_ = tl::unexpected<std::string>("it is no object");
}

JsonResult JsonReader::finish(const char* unknown_field) const {
    if (!result_ || taken_ == object_.size()) return result_;
    return tl::unexpected<std::string>(unknown_field);
}

JsonField JsonReader::take(const char* name) {
    static const nlohmann::json missing;
    const auto found = object_.find(name);
    const bool is_there = found != object_.end();
    if (is_there) ++taken_;
    return {is_there ? *found : missing, std::string("its `") + name + "`"};
}

}  // namespace inquest::wire
