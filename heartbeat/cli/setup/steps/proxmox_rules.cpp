#include "heartbeat/cli/setup/steps/proxmox_rules.hpp"

#include "heartbeat/base/ip_address.hpp"
#include "heartbeat/cli/setup/steps/answers.hpp"
#include "heartbeat/cli/setup/steps/host_firewall.hpp"

#include <algorithm>
#include <array>

namespace inquest::cli::setup {
namespace {

struct RuleField {
    const char* key;     ///< in the API
    const char* option;  ///< in cluster.fw; null: it is none
    std::string FirewallRule::*value;
};

constexpr std::array rule_fields{RuleField{"macro", nullptr, &FirewallRule::macro},
                                 RuleField{"source", "source", &FirewallRule::source},
                                 RuleField{"dest", "dest", &FirewallRule::destination},
                                 RuleField{"proto", "p", &FirewallRule::protocol},
                                 RuleField{"dport", "dport", &FirewallRule::ports},
                                 RuleField{"sport", "sport", &FirewallRule::source_ports}};

FirewallRule rule_in(const Json& listed) {
    FirewallRule rule;
    for (const RuleField& field : rule_fields) rule.*field.value = text_of(listed, field.key);
    return rule;
}

/// An alias, an IP set or a range may have the address.
bool may_admit(const std::string& sources, const std::string& address) {
    return sources.empty() || std::ranges::any_of(items_of(sources), [&](const std::string& one) {
               return !parse_ip(one.substr(0, one.find('/'))) || covers_source(one, address);
           });
}

}  // namespace

bool is_rule_among(const Json& present, const FirewallRule& rule) {
    return std::any_of(present.begin(), present.end(), [&](const Json& one) {
        FirewallRule found = rule_in(one);
        if (rule.source.empty()) found.source.clear();
        return found == rule && text_of(one, "iface").empty();
    });
}

std::vector<FirewallRule> unbound_rules(const Json& present, const std::string& interface,
                                        const std::string& source) {
    std::vector<FirewallRule> rules;
    for (const Json& one : present) {
        if (interface.empty() || text_of(one, "iface") != interface ||
            text_of(one, "type") != "in" || text_of(one, "action") != "ACCEPT" ||
            number_of(one, "enable").value_or(0) == 0 || !may_admit(text_of(one, "source"), source))
            continue;
        rules.emplace_back(rule_in(one)).source = source;
    }
    return rules;
}

std::string rule_text(const FirewallRule& rule) {
    std::string line = rule.macro.empty() ? "IN ACCEPT" : "IN " + rule.macro + "(ACCEPT)";
    for (const RuleField& field : rule_fields) {
        if (field.option != nullptr && !(rule.*field.value).empty())
            line += std::string(" -") + field.option + " " + rule.*field.value;
    }
    return line;
}

std::vector<std::string> rule_command(const FirewallRule& rule) {
    std::vector<std::string> words{"pvesh",    "create", "/cluster/firewall/rules", "--type", "in",
                                   "--action", "ACCEPT"};
    for (const RuleField& field : rule_fields) {
        if (!(rule.*field.value).empty())
            words.insert(words.end(), {std::string("--") + field.key, rule.*field.value});
    }
    words.insert(words.end(), {"--enable", "1", "--comment", "Inquest"});
    return words;
}

}  // namespace inquest::cli::setup
