#include "heartbeat/cli/setup/appliance_questions.hpp"

#include "heartbeat/cli/setup/dialogue.hpp"
#include "heartbeat/cli/setup/steps/hardware.hpp"
#include "heartbeat/config/address.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <fstream>

namespace inquest::cli::setup {
namespace {

std::vector<std::string> list_cards() {
    std::vector<std::string> cards;
    const Hardware hardware = find_hardware();
    for (const auto& [index, link] : hardware.network.links()) {
        if (!link.kind.empty() || link.name == "lo") continue;
        cards.push_back(link.name);
        std::string mac;
        std::ifstream("/sys/class/net/" + link.name + "/address") >> mac;
        tell("Found " + link.name + ", " + mac +
             (link.carrier == netmon::Carrier::good ? "" : ", no carrier"));
    }
    if (cards.empty()) stop("this machine has no network card", "add one, and run `inquest setup`");
    return cards;
}

}  // namespace

Keys ask_appliance_network(const Keys& addresses) {
    const std::vector<std::string> cards = list_cards();
    const auto check_card = [&](const std::string& card) {
        return std::ranges::count(cards, card) > 0
                   ? std::nullopt
                   : Objection(Error{"choose from " + listing(cards)});
    };
    Keys answers;
    const auto ask_for = [&](const Question& question) {
        return answers[question.key] = ask_user(question);
    };
    std::size_t place = 0;
    for (const auto& [path, own] : addresses) {
        const auto address = config::parse_address(own);
        if (!address || !config::is_ip(*address)) continue;
        const bool is_ipv4 = address->family == config::Family::ipv4;
        const auto check_prefix = [&](const std::string& bits) {
            return std::stoi(bits) <= (is_ipv4 ? 32 : 128)
                       ? std::nullopt
                       : Objection(Error{"give a shorter prefix"});
        };
        ask_for({"network.card." + path, "Card for " + own,
                 cards[std::min(place++, cards.size() - 1)], check_card});
        ask_for({"network.prefix." + path, "Prefix length of " + own, is_ipv4 ? "24" : "64",
                 check_prefix});
    }
    const std::string gateway =
        ask_for({"network.gateway", "Gateway, for updates and the time", "none"});
    if (gateway == "none") return answers;
    ask_for({"network.card.gateway", "Card for the gateway", cards.front(), check_card});
    ask_for({"network.dns", "DNS server", gateway});
    return answers;
}

}  // namespace inquest::cli::setup
