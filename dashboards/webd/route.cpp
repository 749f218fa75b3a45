#include "dashboards/webd/route.hpp"

#include "dashboards/webd/address.hpp"
#include "heartbeat/core/cluster/vm_state.hpp"

#include <utility>

namespace inquest::web {

Route route_of(std::string_view target) {
    using Kind = Route::Kind;
    constexpr std::string_view explaining = "/api/explain/";
    constexpr std::pair<std::string_view, Kind> documents[]{
        {"/metrics", Kind::metrics},
        {"/api/health", Kind::health},
        {"/api/status", Kind::status},
        {"/api/paths", Kind::paths},
        {"/api/path-history", Kind::path_history},
        {"/api/vms", Kind::vms},
        {"/api/events", Kind::events},
        {"/api/incidents", Kind::incidents}};
    const auto [path, query] = split_target(target);
    if (!path.starts_with('/')) return {Kind::no_path};
    for (const auto& [known, kind] : documents) {
        if (path == known) return {.kind = kind, .query = std::string(query)};
    }
    if (!path.starts_with("/api/"))
        return {Kind::file, std::string(path == "/" ? "index.html" : path.substr(1))};
    const auto name =
        path.starts_with(explaining) ? decoded(path.substr(explaining.size())) : std::nullopt;
    if (!name || name->empty() || name->size() > vm_name_bytes_max) return {Kind::unknown};
    return {Kind::explain, *name};
}

}  // namespace inquest::web
