#include "heartbeat/cli/import/pacemaker/fence_devices.hpp"

#include "heartbeat/cli/import/plan/ha_files.hpp"
#include "heartbeat/core/settings/fence_agents.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>
#include <utility>

namespace inquest::cli::importing::pacemaker {
namespace {

/// Wider than the check of inquest-fenced: any option works from a secrets file.
bool may_be_secret(const std::string& option, const std::string& value) {
    const std::string name = lower_case(option);
    for (const char* part :
         {"pass", "pwd", "secret", "token", "key", "community", "credential", "_kg", "-kg"}) {
        if (name.find(part) != std::string::npos) return true;
    }
    return value.find('@', value.find("://")) != std::string::npos;
}

/// "n1:1;n2=2,3"
std::map<std::string, std::string> parse_host_map(const std::string& text) {
    std::map<std::string, std::string> map;
    for (const std::string& entry : split_list(text, "; \t\n")) {
        const std::size_t colon = entry.find_first_of(":=");
        map[lower_case(entry.substr(0, colon))] =
            colon == std::string::npos ? "" : entry.substr(colon + 1);
    }
    return map;
}

class StonithReader {
 public:
    StonithReader(const std::string& id, StonithContext& context, Notes& notes)
        : id_(id),
          context_(context),
          notes_(notes),
          resource_(context.cib.primitives.at(id)),
          parameters_(resource_.parameters) {}

    tl::expected<Stonith, std::string> read(const Words& in_levels_of) {
        if (is_one_of(resource_.meta.take("target-role"), {"stopped"}))
            return tl::unexpected<std::string>("it is disabled");
        if (resource_.type == "external/ipmi") translate_external_ipmi();
        if (resource_.type == "meatware") rename({{"hostlist", "pcmk_host_list"}});
        read_targets(in_levels_of);
        if (is_one_of(resource_.type, {"fence_sbd", "external/sbd", "fence_watchdog"})) {
            replace_by(FenceMethod::Kind::self_fencing,
                       "`self`, which waits for the node's watchdog");
        } else if (is_one_of(resource_.type, {"meatware", "fence_ack_manual"})) {
            replace_by(FenceMethod::Kind::operator_confirmed,
                       "`operator`, which waits for `inquest confirm-off`");
        } else {
            for (const auto step : {&StonithReader::read_agent, &StonithReader::read_plugs,
                                    &StonithReader::read_runners, &StonithReader::read_options}) {
                if (const std::string why = (this->*step)(); !why.empty())
                    return tl::unexpected(why);
            }
            make_devices();
        }
        report_rest(parameters_, "parameter", id_, notes_);
        report_rest(resource_.meta, "meta attribute", id_, notes_);
        report_rest(resource_.operations, "operation", id_, notes_);
        return result_;
    }

 private:
    struct Target {
        const ClusterNode* node;
        Words plugs;
    };

    MemberId member_id(const std::string& name) const {
        return context_.cluster.member(std::string_view(name))->id;
    }

    void rename(std::initializer_list<std::pair<const char*, const char*>> names) {
        for (const auto& [old_name, name] : names) {
            if (!parameters_.values.contains(old_name)) continue;
            if (!parameters_.values.emplace(name, parameters_.take(old_name)).second)
                notes_.omit(id_, fmt::format("parameter {} beside {}", old_name, name));
        }
    }

    void translate_external_ipmi() {
        resource_.type = "fence_ipmilan";
        notes_.differs(id_, "fence_ipmilan replaces external/ipmi.");
        rename({{"hostname", "pcmk_host_list"},
                {"userid", "username"},
                {"ipmitool", "ipmitool_path"}});
        if (parameters_.take("interface") == "lanplus") parameters_.values["lanplus"] = "1";
        if (const std::string level = parameters_.take("priv"); !level.empty())
            parameters_.values["privlvl"] = lower_case(level);
        if (parameters_.take("passwd_method") == "file")
            parameters_.values["passwd"] = stored_elsewhere;
    }

    void read_targets(const Words& in_levels_of) {
        auto hosts = parse_host_map(parameters_.take("pcmk_host_map"));
        for (const std::string& host : split_list(parameters_.take("pcmk_host_list"), ",; \t\n"))
            hosts.emplace(lower_case(host), "");
        if (parameters_.get("pcmk_host_check") == "static-list")
            parameters_.take("pcmk_host_check");
        has_host_list_ = !hosts.empty();
        for (const ClusterNode& node : context_.cib.nodes) {
            const auto host = hosts.extract(lower_case(node.uname));
            if (host)
                targets_.push_back({&node, split_list(host.mapped(), ",")});
            else if (!has_host_list_ &&
                     (in_levels_of.empty() || std::ranges::count(in_levels_of, node.member) > 0))
                targets_.push_back({&node, {}});
        }
        for (const auto& [host, plugs] : hosts)
            notes_.omit(id_, "fencing of " + host + ", which is no member");
    }

    void replace_by(FenceMethod::Kind kind, const std::string& level) {
        for (const Target& target : targets_)
            result_.methods[target.node->member] = {{.kind = kind}};
        notes_.differs(id_, "It becomes the level " + level + ".");
    }

    // Each of the next steps returns why the resource is left out, if it is.

    std::string read_agent() {
        device_.agent = resource_.type;
        kind_ = kind_of_agent(device_.agent);
        if (!device_.agent.starts_with("fence_"))
            return device_.agent + " is no agent of the package fence-agents";
        if (const auto objection = objection_to_agent(device_.agent)) return objection->why;
        if (kind_ == AgentKind::storage || resource_.meta.get("provides") == "unfencing")
            return "storage fencing needs `covers`, and must not unfence a node while Pacemaker "
                   "runs";
        if (kind_ != AgentKind::unknown)
            rename({{"ipaddr", "ip"},
                    {"login", "username"},
                    {"passwd", "password"},
                    {"passwd_script", "password_script"},
                    {"udpport", "ipport"},
                    {"secure", "ssh"}});
        return targets_.empty() ? "it fences no member" : "";
    }

    std::string read_plugs() {
        const std::string argument = parameters_.take("pcmk_host_argument");
        if (!is_one_of(argument, {"", "port", "plug", "none"}))
            return "Inquest cannot pass a plug as its pcmk_host_argument";
        rename({{"port", "plug"}});
        const Words fixed = split_list(parameters_.take("plug"), ",");
        const bool is_bmc =
            kind_ == AgentKind::controller && parse_boolean(parameters_.get("port_as_ip")) != true;
        if (is_bmc || argument == "none" || !fixed.empty()) {
            if (targets_.size() > 1)
                return "it switches one machine, and pcmk_host_list does not say which";
            if (is_bmc && !(fixed.empty() && targets_.front().plugs.empty()))
                notes_.omit(id_, "the plug of a BMC");
            targets_.front().plugs = is_bmc ? Words() : fixed;
            return "";
        }
        if (!has_host_list_)
            notes_.task(id_,
                        "It has no host list, so each node's name becomes its plug. Check that "
                        "with `inquest fence test`.");
        for (Target& target : targets_) {
            if (target.plugs.empty()) target.plugs = {target.node->uname};
        }
        return "";
    }

    std::string read_runners() {
        const NodeScores& allowed = context_.locations.at(id_);
        bool is_restricted = false;
        for (const AgreedMember& member : context_.cluster.members) {
            if (targets_.size() == 1 && targets_.front().node->member == member.name) continue;
            if (allowed.contains(member.name))
                device_.run_by.push_back(member.id);
            else
                is_restricted = true;
        }
        if (device_.run_by.empty()) return "no other node may run it";
        if (!is_restricted) device_.run_by.clear();
        if (std::ranges::any_of(allowed, [](const auto& node) { return node.second > 0; }))
            notes_.omit(id_, "the preferred node of a fence device");
        return "";
    }

    void read_times() {
        auto timeout = parameters_.take("pcmk_off_timeout", parse_time);
        if (!timeout) timeout = parameters_.take("pcmk_reboot_timeout", parse_time);
        const Duration wanted = timeout.value_or(context_.timeout);
        device_.timeout = std::clamp(wanted, fence_timeout_min, fence_timeout_max);
        if (device_.timeout != wanted)
            notes_.differs(id_, "Its timeout is brought within 1s to 10m.");
        const Duration common = parameters_.take("delay", parse_time).value_or(0s) +
                                parameters_.take("pcmk_delay_base", parse_time).value_or(0s);
        const Attributes by_node{parse_host_map(parameters_.get("pcmk_delay_base"))};
        for (const Target& target : targets_) {
            const auto own = parse_time(by_node.get(lower_case(target.node->uname)));
            if (own) parameters_.take("pcmk_delay_base");
            result_.delays[target.node->member] = common + own.value_or(0s);
        }
    }

    std::string read_options() {
        read_times();
        for (const auto& [name, value] : std::exchange(parameters_.values, {})) {
            if (name.starts_with("pcmk_") || value.empty() ||
                (name == "method" && is_one_of(value, {"cycle"})) ||
                is_one_of(name, {"action", "nodename", "priority", "stonith-timeout",
                                 "missing_as_off"})) {
                parameters_.values[name] = value;
            } else if ((name + value).find_first_of("\r\n") != std::string::npos) {
                return "a parameter has a line break";
            } else if (value == stored_elsewhere) {
                result_.secrets += fmt::format("# {}=\n", name);
                notes_.task(
                    id_, "The CIB does not have its " + name + ". Add that to the secrets file.");
            } else if (may_be_secret(name, value)) {
                result_.secrets += fmt::format("{}={}\n", name, value);
            } else {
                // The agents ignore the case of these values, and inquest-fenced does not.
                const bool is_word = parse_boolean(value).has_value() ||
                                     is_one_of(name, {"privlvl", "auth", "method"});
                device_.options.push_back({name, is_word ? lower_case(value) : value});
            }
        }
        return "";
    }

    void add_device() {
        device_.name = inquest_name(id_, "fence", fence_name_bytes_max);
        for (int number = 2; !context_.names.insert(device_.name).second; ++number)
            device_.name =
                fmt::format("{}-{}", inquest_name(id_, "fence", fence_name_bytes_max - 5), number);
        if (result_.devices.empty() && !result_.secrets.empty()) device_.secrets = device_.name;
        if (device_.name != id_)
            notes_.differs(id_,
                           (result_.devices.empty() ? "Its name in Inquest is "
                                                    : "A node's further outlet is the device ") +
                               device_.name + ".");
        result_.devices.push_back(device_);
    }

    /// Not every agent takes a list of plugs, so each outlet of a node gets a device.
    void make_devices() {
        for (const Target& target : targets_) {
            // One part too many is enough for the check of the level to refuse it.
            const std::size_t parts =
                std::clamp<std::size_t>(target.plugs.size(), 1, fence_parts_max + 1);
            for (std::size_t i = 0; i < parts; ++i) {
                if (i == result_.devices.size()) add_device();
                FenceDevice& device = result_.devices[i];
                if (!target.plugs.empty())
                    device.plugs.push_back({member_id(target.node->member), target.plugs[i]});
                result_.methods[target.node->member].push_back({.device = device.name});
            }
        }
        for (FenceDevice& device : result_.devices)
            std::ranges::sort(device.plugs, {}, &FencePlug::member);
    }

    /// What `cibsecret` leaves in the CIB.
    static constexpr const char* stored_elsewhere = "lrm://";

    const std::string& id_;
    StonithContext& context_;
    Notes& notes_;
    Primitive resource_;
    Attributes& parameters_;
    AgentKind kind_ = AgentKind::unknown;
    std::vector<Target> targets_;
    bool has_host_list_ = false;
    FenceDevice device_;  ///< what all its devices have in common
    Stonith result_;
};

}  // namespace

tl::expected<Stonith, std::string> read_stonith(const std::string& id, const Words& in_levels_of,
                                                StonithContext& context, Notes& notes) {
    return StonithReader(id, context, notes).read(in_levels_of);
}

}  // namespace inquest::cli::importing::pacemaker
