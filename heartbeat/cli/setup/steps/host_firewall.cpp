#include "heartbeat/cli/setup/steps/host_firewall.hpp"

#include "heartbeat/base/ip_address.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/cli/text/reply.hpp"
#include "netmon/network.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <charconv>
#include <chrono>
#include <climits>
#include <iomanip>
#include <sstream>
#include <utility>

namespace inquest::cli::setup {
namespace {

using FirewallWords = std::vector<std::string>;

/// Empty if the program fails or is missing.
std::string firewall_answer(const FirewallWords& words) {
    std::vector<const char*> call{"env", "LC_ALL=C", "LANGUAGE=C"};
    for (const std::string& word : words) call.push_back(word.c_str());
    const service::ProgramOutput output = service::output_of(call, std::chrono::minutes(1));
    return output.has_failed ? "" : output.text.substr(0, output.text.find_last_not_of('\n') + 1);
}

bool is_ipv6_source(const std::string& source) { return source.find(':') != std::string::npos; }

/// The address and the length of the prefix.
std::pair<std::string, int> split_source(const std::string& source) {
    constexpr int ipv4_bits = 32, ipv6_bits = 128;
    int bits = is_ipv6_source(source) ? ipv6_bits : ipv4_bits;
    const std::size_t slash = source.find('/');
    if (slash != std::string::npos)
        std::from_chars(source.data() + slash + 1, source.data() + source.size(), bits);
    return {source.substr(0, slash), bits};
}

template <typename Address>
std::string subnet_of(const Address& own, const Address& netmask) {
    auto bytes = own.to_bytes();
    const auto mask = netmask.to_bytes();
    int length = 0;
    for (std::size_t i = 0; i < mask.size(); ++i) {
        bytes[i] &= mask[i];
        length += std::popcount(mask[i]);
    }
    if (length == CHAR_BIT * std::ssize(mask)) return own.to_string();
    return fmt::format("{}/{}", Address(bytes).to_string(), length);
}

bool refuses_all_in(const Json& chain, const Json& rule) {
    const auto is_same = [&](const char* key) { return text_of(rule, key) == text_of(chain, key); };
    const auto has = [&](const char* statement) {
        const Json& all = list_of(rule, "expr");
        return std::any_of(all.begin(), all.end(),
                           [&](const Json& one) { return one.contains(statement); });
    };
    return is_same("family") && is_same("table") &&
           text_of(rule, "chain") == text_of(chain, "name") && (has("drop") || has("reject")) &&
           !has("match") && !has("xt");
}

/// True if an input chain refuses whatever none of its rules accepts.
bool is_nftables_closed() {
    const Json ruleset =
        Json::parse(firewall_answer({"nft", "-jt", "list", "ruleset"}), nullptr, false);
    const Json& items = list_of(ruleset, "nftables");
    return std::any_of(items.begin(), items.end(), [&](const Json& item) {
        const Json& chain = object_of(item, "chain");
        const auto closes = [&](const Json& one) {
            return refuses_all_in(chain, object_of(one, "rule"));
        };
        return text_of(chain, "hook") == "input" &&
               (text_of(chain, "policy") == "drop" ||
                std::any_of(items.begin(), items.end(), closes));
    });
}

std::vector<FirewallWords> ufw_commands(const PortOpening& opening) {
    const std::string ports = fmt::format("{}", fmt::join(opening.ports, ","));
    FirewallWords words{"ufw", "allow", "from", opening.source, "to",
                        "any", "port",  ports,  "proto",        opening.protocol};
    const std::string added = firewall_answer({"ufw", "show", "added"});
    if (added.find(fmt::format("{}", fmt::join(words, " "))) != std::string::npos) return {};
    words.insert(words.end(), {"comment", "Inquest"});
    return {words};
}

std::string firewalld_zone(const PortOpening& opening) {
    std::string zone = firewall_answer({"firewall-cmd", "--get-zone-of-source=" + opening.source});
    if (zone.empty() && !opening.interface.empty())
        zone = firewall_answer({"firewall-cmd", "--get-zone-of-interface=" + opening.interface});
    return zone.empty() ? firewall_answer({"firewall-cmd", "--get-default-zone"}) : zone;
}

/// Both the running and the stored rules change, since a reload would drop others' unsaved rules.
std::vector<FirewallWords> firewalld_commands(const PortOpening& opening) {
    const std::string zone = "--zone=" + firewalld_zone(opening);
    std::vector<FirewallWords> commands{FirewallWords{"firewall-cmd", zone},
                                        FirewallWords{"firewall-cmd", "--permanent", zone}};
    for (FirewallWords& words : commands) {
        words.emplace_back("--list-rich-rules");
        const std::string present = firewall_answer(words);
        words.pop_back();
        for (const std::uint16_t port : opening.ports) {
            const std::string rule = fmt::format(
                R"(rule family="ipv{}" source address="{}" port port="{}" protocol="{}" accept)",
                is_ipv6_source(opening.source) ? 6 : 4, opening.source, port, opening.protocol);
            if (present.find(rule) == std::string::npos) words.push_back("--add-rich-rule=" + rule);
        }
    }
    std::erase_if(commands, [&](const FirewallWords& words) { return words.back() == zone; });
    return commands;
}

/// A zone takes its sources on every interface.
std::vector<FirewallWords> firewalld_detour_commands(const PortOpening& opening,
                                                     const std::set<std::string>& interfaces) {
    const std::string zone = firewalld_zone(opening);
    const auto has_that_zone = [&](const std::string& interface) {
        return firewalld_zone({.source = opening.source, .interface = interface}) == zone;
    };
    if (std::ranges::all_of(interfaces, has_that_zone)) return {};
    const std::string source = "--add-source=" + opening.source;
    return {FirewallWords{"firewall-cmd", "--permanent", "--zone=" + zone, source},
            FirewallWords{"firewall-cmd", "--zone=" + zone, source}};
}

/// Each rule's words, without its comment.
std::vector<FirewallWords> ufw_rules(const std::string& added) {
    std::vector<FirewallWords> rules;
    std::istringstream lines(added);
    for (std::string one; std::getline(lines, one);) {
        FirewallWords& words = rules.emplace_back();
        std::istringstream rest(one);
        for (std::string word; rest >> std::quoted(word, '\'') && word != "comment";)
            words.push_back(word);
    }
    return rules;
}

}  // namespace

bool covers_source(const std::string& outer, const std::string& inner) {
    const auto [network, network_bits] = split_source(outer);
    const auto [address, bits] = split_source(inner);
    return bits >= network_bits && netmon::is_in_network(address, network, network_bits);
}

std::string host_firewall() {
    if (firewall_answer({"firewall-cmd", "--state"}) == "running") return "firewalld";
    if (firewall_answer({"ufw", "status"}).starts_with("Status: active")) return "ufw";
    return is_nftables_closed() ? plain_nftables : "";
}

std::string subnet_source(const std::string& address, const std::string& netmask) {
    const auto own = parse_ip(address), mask = parse_ip(netmask);
    if (!own || !mask || own->is_v4() != mask->is_v4()) return address;
    return own->is_v4() ? subnet_of(own->to_v4(), mask->to_v4())
                        : subnet_of(own->to_v6(), mask->to_v6());
}

std::string nftables_rule(const PortOpening& opening) {
    return fmt::format("{} saddr {} {} dport {{ {} }} accept",
                       is_ipv6_source(opening.source) ? "ip6" : "ip", opening.source,
                       opening.protocol, fmt::join(opening.ports, ", "));
}

std::vector<std::vector<std::string>> opening_commands(const std::string& firewall,
                                                       const PortOpening& opening) {
    return firewall == "ufw" ? ufw_commands(opening) : firewalld_commands(opening);
}

std::vector<std::vector<std::string>> detour_commands(const std::string& firewall,
                                                      const PortOpening& opening,
                                                      const std::set<std::string>& interfaces) {
    return firewall == "ufw"
               ? ufw_detour_commands(firewall_answer({"ufw", "show", "added"}), opening)
               : firewalld_detour_commands(opening, interfaces);
}

std::vector<std::vector<std::string>> ufw_detour_commands(const std::string& added,
                                                          const PortOpening& opening) {
    const FirewallWords bound{"ufw", "allow", "in", "on", opening.interface};
    const std::vector<FirewallWords> rules = ufw_rules(added);
    std::vector<FirewallWords> commands;
    for (const FirewallWords& rule : rules) {
        const auto [unmatched, rest] = std::ranges::mismatch(bound, rule);
        if (unmatched != bound.end()) continue;
        FirewallWords words(rest, rule.end());
        if (!words.empty() && words.front().starts_with("log")) words.erase(words.begin());
        if (words.size() < 2 || words[0] != "from") words.insert(words.begin(), {"from", "any"});
        // The copy admits only what both the rule and the path have.
        std::string& source = words[1];
        if (source == "any" || covers_source(source, opening.source)) source = opening.source;
        if (!covers_source(opening.source, source)) continue;
        words.insert(words.begin(), {"ufw", "allow"});
        if (std::ranges::count(rules, words) > 0) continue;
        words.insert(words.end(), {"comment", "Inquest"});
        commands.push_back(std::move(words));
    }
    return commands;
}

}  // namespace inquest::cli::setup
