#include "heartbeat/vm_options/storage.hpp"

#include "heartbeat/base/numbers.hpp"
#include "heartbeat/base/words.hpp"
#include "heartbeat/config/duration.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_options.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/vm_options/values.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace inquest::vm_options {
namespace {

template <typename Number>
Number number_in(std::string_view text) {
    return leading_number<Number>(text).value_or(0);
}

Duration duration_in(const Values& values) {
    return config::parse_duration(join(values, "")).value_or(Duration::zero());
}

Values node_names(const ClusterState& state, const std::vector<MemberId>& ids) {
    Values names;
    for (const MemberId id : ids) {
        const AgreedMember* member = state.member(id);
        names.push_back(member == nullptr ? "member-" + std::to_string(id.value) : member->name);
    }
    return names;
}

tl::expected<std::vector<MemberId>, Objection> node_ids(const Option& option,
                                                        const ClusterState& state,
                                                        const Values& names) {
    std::vector<MemberId> ids;
    for (const std::string& name : names) {
        const AgreedMember* member = state.member(std::string_view(name));
        if (member == nullptr)
            return tl::unexpected(Objection{option.name, name + " is not a node",
                                            "see `inquest status` for their names"});
        ids.push_back(member->id);
    }
    return ids;
}

}  // namespace

constinit const Storage stored_by_name{
    [](const Option& option, const ClusterState&, const VmSettings& settings) -> Values {
        const std::string text(option_value(settings, option.name));
        return text.empty() ? Values() : option.items_in(text);
    },
    [](const Option& option, const ClusterState&, const Values& values,
       VmSettings& settings) -> Accepted {
        set_option(settings, option.name, values.empty() ? "" : option.text_for(values));
        return {};
    }};

constinit const Storage stored_in_seconds{
    [](const Option& option, const ClusterState&, const VmSettings& settings) -> Values {
        const std::string_view count = option_value(settings, std::string(option.name) + "_s");
        if (count.empty()) return {};
        return {config::duration_text(std::chrono::seconds(number_in<std::uint32_t>(count)))};
    },
    [](const Option& option, const ClusterState&, const Values& values,
       VmSettings& settings) -> Accepted {
        const auto count = duration_in(values) / std::chrono::seconds(1);
        set_option(settings, std::string(option.name) + "_s",
                   values.empty() ? "" : std::to_string(count));
        return {};
    }};

constinit const Storage stored_priority{
    [](const Option&, const ClusterState&, const VmSettings& settings) -> Values {
        return {std::to_string(settings.priority)};
    },
    [](const Option&, const ClusterState&, const Values& values, VmSettings& settings) -> Accepted {
        settings.priority = number_in<std::uint16_t>(join(values, ""));
        return {};
    }};

constinit const Storage stored_group{
    [](const Option&, const ClusterState&, const VmSettings& settings) -> Values {
        return {settings.group};
    },
    [](const Option&, const ClusterState&, const Values& values, VmSettings& settings) -> Accepted {
        settings.group = join(values, "");
        return {};
    }};

constinit const Storage stored_nodes{
    [](const Option&, const ClusterState& state, const VmSettings& settings) -> Values {
        return node_names(state, settings.allowed);
    },
    [](const Option& option, const ClusterState& state, const Values& values,
       VmSettings& settings) -> Accepted {
        const auto ids = node_ids(option, state, values);
        if (!ids) return tl::unexpected(ids.error());
        settings.allowed = *ids;
        std::sort(settings.allowed.begin(), settings.allowed.end());
        return {};
    }};

constinit const Storage stored_on_isolation{
    [](const Option&, const ClusterState&, const VmSettings& settings) -> Values {
        return {std::string(word(settings.on_isolation))};
    },
    [](const Option&, const ClusterState&, const Values& values, VmSettings& settings) -> Accepted {
        settings.on_isolation =
            from_word<OnIsolation>(join(values, "")).value_or(OnIsolation::automatic);
        return {};
    }};

constinit const Storage stored_restart_limit{
    [](const Option&, const ClusterState&, const VmSettings& settings) -> Values {
        return {restart_limit_text(settings.restarts)};
    },
    [](const Option&, const ClusterState&, const Values& values, VmSettings& settings) -> Accepted {
        settings.restarts = restart_limit(join(values, "")).value_or(RestartLimit{});
        return {};
    }};

constinit const Storage stored_probes{
    [](const Option&, const ClusterState&, const VmSettings& settings) -> Values {
        return settings.probes;
    },
    [](const Option&, const ClusterState&, const Values& values, VmSettings& settings) -> Accepted {
        settings.probes = values;
        return {};
    }};

constinit const Storage stored_shutdown_timeout{
    [](const Option&, const ClusterState&, const VmSettings& settings) -> Values {
        if (settings.shutdown_timeout == Duration::zero()) return {};
        return {config::duration_text(settings.shutdown_timeout)};
    },
    [](const Option&, const ClusterState&, const Values& values, VmSettings& settings) -> Accepted {
        settings.shutdown_timeout = duration_in(values);
        return {};
    }};

constinit const Storage stored_dependencies{
    [](const Option&, const ClusterState& state, const VmSettings& settings) -> Values {
        Values names;
        for (const VmUuid& uuid : service_options(settings).after) {
            if (const GuardedVm* other = state.vms.vm(uuid)) names.push_back(other->name);
        }
        return names;
    },
    [](const Option& option, const ClusterState& state, const Values& values,
       VmSettings& settings) -> Accepted {
        ServiceOptions service = service_options(settings);
        service.after.clear();
        for (const std::string& name : values) {
            const GuardedVm* other = state.vms.vm(std::string_view(name));
            if (other == nullptr)
                return tl::unexpected(
                    Objection{option.name, name + " is not a guarded VM", "guard that one first"});
            service.after.push_back(other->uuid);
        }
        if (values.empty()) service.after_delay.reset();
        set_service_options(settings, service);
        return {};
    }};

constinit const Storage stored_preferred_nodes{
    [](const Option&, const ClusterState& state, const VmSettings& settings) -> Values {
        return node_names(state, service_options(settings).prefer);
    },
    [](const Option& option, const ClusterState& state, const Values& values,
       VmSettings& settings) -> Accepted {
        const auto ids = node_ids(option, state, values);
        if (!ids) return tl::unexpected(ids.error());
        for (const MemberId id : *ids) {
            if (state.member(id)->role == Role::witness)
                return tl::unexpected(Objection{option.name,
                                                state.member(id)->name + " is a witness",
                                                "name a node that runs VMs"});
        }
        ServiceOptions service = service_options(settings);
        service.prefer = *ids;
        set_service_options(settings, service);
        return {};
    }};

}  // namespace inquest::vm_options
