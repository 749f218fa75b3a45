#include "heartbeat/vm_options/whole_request.hpp"

#include "heartbeat/base/words.hpp"
#include "heartbeat/config/duration.hpp"
#include "heartbeat/vm_options/values.hpp"

#include <algorithm>
#include <cstdint>
#include <cstdlib>

namespace inquest::vm_options {

Texts patch_in(const wire::VmGuardChange& request) {
    if (request.patch) return *request.patch;
    const auto timeout = [](Duration length) {
        return length == Duration::zero() ? "default" : config::duration_text(length);
    };
    Texts patch{{"priority", std::to_string(request.priority)},
                {"group", request.group},
                {"nodes", option_named("nodes").text_for(request.nodes)},
                {"on_isolation", std::string(word(request.on_isolation))},
                {"max_restarts", restart_limit_text(request.restarts)},
                {"probe", option_named("probe").text_for(request.probes)},
                {"shutdown_timeout", timeout(request.shutdown_timeout)}};
    if (request.on_shutdown) patch["on_shutdown"] = word(*request.on_shutdown);
    if (request.migration_timeout) patch["migration_timeout"] = timeout(*request.migration_timeout);
    for (const auto& [flag, text] : request.service) {
        std::string name = flag;
        std::ranges::replace(name, '-', '_');
        patch[name] = text;
    }
    return patch;
}

tl::expected<wire::VmGuardChange, Objection> whole_request(const wire::VmGuardChange& request,
                                                           Chosen before) {
    const Texts patch = patch_in(request);
    wire::VmGuardChange whole{.vm = request.vm, .keeps_definition = request.keeps_definition};
    for (const auto& [name, text] : patch) {
        const Option& option = option_named(name);
        if (option.level < 3 || name == "on_shutdown" || name == "migration_timeout") {
            const auto values = option.parse(text);
            if (!values) return tl::unexpected(values.error());
            before[name] = *values;
        } else if (option.level < patch_level || !option.is_unset_by(text)) {
            whole.service[option.flag().substr(2)] = text;
        }
    }
    const auto value = [&](const char* name) {
        return option_named(name).text_for(values_in(before, name));
    };
    const auto timeout = [&](const char* name) {
        return config::parse_duration(value(name)).value_or(Duration::zero());
    };
    whole.priority =
        static_cast<std::uint16_t>(std::strtoul(value("priority").c_str(), nullptr, 10));
    whole.group = value("group");
    whole.nodes = values_in(before, "nodes");
    whole.on_isolation =
        from_word<OnIsolation>(value("on_isolation")).value_or(OnIsolation::automatic);
    whole.restarts = restart_limit(value("max_restarts")).value_or(RestartLimit{});
    whole.probes = values_in(before, "probe");
    whole.shutdown_timeout = timeout("shutdown_timeout");
    if (patch.contains("on_shutdown"))
        whole.on_shutdown = from_word<OnShutdown>(value("on_shutdown"));
    if (patch.contains("migration_timeout")) whole.migration_timeout = timeout("migration_timeout");
    return whole;
}

}  // namespace inquest::vm_options
