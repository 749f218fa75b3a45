#include "heartbeat/cli/client/agreed_config.hpp"

#include "heartbeat/core/settings/fence_text.hpp"
#include "heartbeat/wire/bus/ledger_backup.hpp"

namespace inquest::cli {
namespace {

/// A sentence of the ledger as people write it: with names.
class Asked {
 public:
    explicit Asked(const ClusterState& state) : state_(state) {}

    wire::Change operator()(const TimingSet& set) const { return wire::TimingChange{set.timing}; }
    wire::Change operator()(const PathSet& set) const {
        return wire::PathChange{set.path, set.settings};
    }
    wire::Change operator()(const FenceRateLimitSet& set) const {
        return wire::FenceRateLimitChange{set.storm};
    }
    wire::Change operator()(const OvercommitSet& set) const {
        return wire::OvercommitChange{set.percent};
    }
    wire::Change operator()(const RecoveryPolicySet& set) const {
        return wire::RecoveryChange{set.policy};
    }
    wire::Change operator()(const FenceDeviceSet& set) const {
        const FenceDevice& device = set.device;
        wire::FenceDeviceChange change{.name = device.name,
                                       .agent = device.agent,
                                       .proves = device.proves,
                                       .options = {},
                                       .plugs = {},
                                       .secrets = device.secrets,
                                       .run_by = {},
                                       .timeout = device.timeout,
                                       .covers = device.covers};
        for (const FenceOption& option : device.options) change.options[option.name] = option.value;
        for (const FencePlug& plug : device.plugs) change.plugs[name(plug.member)] = plug.plug;
        for (const MemberId member : device.run_by) change.run_by.push_back(name(member));
        return change;
    }
    wire::Change operator()(const FenceDeviceDropped& dropped) const {
        return wire::FenceDeviceDropChange{dropped.name};
    }
    wire::Change operator()(const FencePlanSet& set) const {
        wire::FencePlanChange change{.node = name(set.member),
                                     .levels = {},
                                     .delay = set.plan.delay,
                                     .priority = set.plan.priority,
                                     .fate = set.plan.fate,
                                     .any_outlet_suffices = set.plan.any_outlet_suffices,
                                     .panic_delay = set.plan.panic_delay};
        for (const FenceLevel& level : set.plan.levels) change.levels.push_back(text(level));
        return change;
    }

 private:
    std::string name(MemberId id) const {
        const AgreedMember* member = state_.member(id);
        return member == nullptr ? "" : member->name;
    }

    const ClusterState& state_;
};

Or<ClusterState> state_in_reply(const Command& command, wire::Verb verb, const char* field) {
    const Or<Json> reply = ask(command, {.verb = verb});
    if (!reply) return tl::unexpected(reply.error());
    auto backup = wire::decode_backup(long_text_of(*reply, field));
    if (backup) return std::move(backup->state);
    return tl::unexpected(wire::ErrorReply{
        {"cannot read the cluster configuration", "inquestd's answer is from another version",
         "install the same version of inquest and inquestd"},
        wire::Exit::failed});
}

}  // namespace

std::string long_text_of(const Json& reply, const char* name) {
    const auto found = reply.find(name);
    return found != reply.end() && found->is_string() ? found->get<std::string>() : "";
}

Or<ClusterState> agreed_state(const Command& command) {
    return state_in_reply(command, wire::Verb::backup, "backup");
}

Or<ClusterState> agreed_settings(const Command& command) {
    Or<ClusterState> state = agreed_state(command);
    if (state || state.error().exit != wire::Exit::not_permitted) return state;
    return state_in_reply(command, wire::Verb::state_text, "settings");
}

wire::Change request_for(const ClusterState& state, const config::Wanted::Change& change) {
    return std::visit(Asked(state), change);
}

}  // namespace inquest::cli
