#include "dashboards/webd/login_answer.hpp"

#include <nlohmann/json.hpp>

#include <string>

namespace inquest::web {

Access access_in(std::string_view response, const Privilege& needed) {
    const std::size_t body = response.find("\r\n\r\n");
    if (!response.starts_with("HTTP/1.") || body == std::string_view::npos)
        return Access::unchecked;
    const std::string_view status = response.substr(std::string_view("HTTP/1.0").size(), 5);
    if (status == " 401 ") return Access::no_login;
    const auto reply = nlohmann::json::parse(std::string(response.substr(body)), nullptr, false);
    if (status != " 200 " || !reply.contains("data")) return Access::unchecked;
    const auto& paths = reply.at("data");
    if (!paths.contains(needed.path) || !paths.at(needed.path).contains(needed.name))
        return Access::no_privilege;
    const bool propagates = paths.at(needed.path).at(needed.name) == 1;
    return propagates || !needed.must_propagate ? Access::granted : Access::no_privilege;
}

}  // namespace inquest::web
