#include "dashboards/webd/login_answer.hpp"

#include <nlohmann/json.hpp>

namespace inquest::web {

Access access_in(unsigned status, std::string_view body, const Privilege& needed) {
    if (status == 401) return Access::no_login;
    const auto reply = nlohmann::json::parse(body, nullptr, false);
    if (status != 200 || !reply.contains("data")) return Access::unchecked;
    const auto& paths = reply.at("data");
    if (!paths.contains(needed.path) || !paths.at(needed.path).contains(needed.name))
        return Access::no_privilege;
    const bool propagates = paths.at(needed.path).at(needed.name) == 1;
    return propagates || !needed.must_propagate ? Access::granted : Access::no_privilege;
}

}  // namespace inquest::web
