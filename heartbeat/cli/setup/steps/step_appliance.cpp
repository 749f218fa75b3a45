// Writes the host name and the network of the witness appliance, for systemd-networkd.
// On every other host the wizard leaves both alone.
#include "heartbeat/base/numbers.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/cli/client/waiting.hpp"
#include "heartbeat/cli/setup/steps/hardware.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/config/address.hpp"
#include "heartbeat/config/here.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <string>
#include <unistd.h>
#include <vector>

namespace inquest::cli::setup {
namespace {

constexpr const char* network_folder = "/etc/systemd/network";
constexpr const char* network_stem = "50-inquest-";

bool has_address(const std::string& wanted) {
    const auto here = config::addresses_here().value_or(std::vector<config::LocalAddress>{});
    return std::any_of(here.begin(), here.end(),
                       [&](const auto& one) { return one.address == wanted; });
}

void apply_network(const Keys& settings) {
    for (const auto& file : std::filesystem::directory_iterator(network_folder)) {
        if (file.path().filename().string().starts_with(network_stem))
            std::filesystem::remove(file);
    }
    for (const auto& [card, lines] : settings)
        write(fmt::format("{}/{}{}.network", network_folder, network_stem, card),
              fmt::format("[Match]\nName={}\n\n[Network]\nConfigureWithoutCarrier=yes\n{}", card,
                          lines),
              files::Readers::everybody);
    if (!service::succeeds({"systemctl", "restart", "systemd-networkd"}))
        stop("systemd-networkd does not start", "see `journalctl -u systemd-networkd`");
}

}  // namespace

bool is_appliance() { return std::filesystem::exists("/etc/inquest-appliance"); }

std::vector<std::string> appliance_cards() {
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

ApplianceNetwork appliance_network(const wire::JoinToken& token,
                                   const std::vector<std::string>& cards,
                                   const std::function<std::string(const Question&)>& answer) {
    ApplianceNetwork network;
    for (const PathAddress& own : token.cluster.member(token.member)->addresses) {
        const auto address = config::parse_address(own.address);
        if (!address || !config::is_ip(*address)) continue;
        const bool is_ipv4 = address->family == config::Family::ipv4;
        const auto check_prefix = [&](const std::string& bits) -> Objection {
            if (parse_number<int>(bits) <= (is_ipv4 ? 32 : 128)) return std::nullopt;
            return Error{"give a shorter prefix"};
        };
        const std::string& path = token.cluster.paths.at(own.path.value).name;
        const std::string card =
            answer({"network.card." + path, "Card for " + own.address,
                    cards[std::min(network.addresses.size(), cards.size() - 1)], one_of(cards)});
        const std::string prefix =
            answer({"network.prefix." + path, "Prefix length of " + own.address,
                    is_ipv4 ? "24" : "64", check_prefix});
        network.settings[card] += "Address=" + own.address + "/" + prefix + "\n";
        network.addresses.push_back(own.address);
    }
    const std::string gateway =
        answer({"network.gateway", "Gateway, for updates and the time", "none"});
    if (gateway == "none") return network;
    const std::string card =
        answer({"network.card.gateway", "Card for the gateway", cards.front(), one_of(cards)});
    network.settings[card] += "Gateway=" + gateway + "\n";
    network.dns = answer({"network.dns", "DNS server", gateway});
    return network;
}

void configure_appliance(const Session& session, const wire::JoinToken& token) {
    const AgreedMember& self = *token.cluster.member(token.member);
    const ApplianceNetwork network = appliance_network(
        token, appliance_cards(), [&](const Question& one) { return session.answer(one); });
    if (network.dns != "none")
        write("/etc/resolv.conf", "nameserver " + network.dns + "\n", files::Readers::everybody);
    write("/etc/hostname", self.name + "\n", files::Readers::everybody);
    if (::sethostname(self.name.data(), self.name.size()) != 0)
        tell("The name applies from the next boot.");
    apply_network(network.settings);
    Waiting waiting(session.command.life.timeout);
    for (const std::string& address : network.addresses) {
        while (!has_address(address)) {
            if (!waiting.goes_on("the address " + address))
                stop(address + " does not come up", "see `journalctl -u systemd-networkd`");
        }
    }
}

}  // namespace inquest::cli::setup
