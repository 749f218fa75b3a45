// Writes the host name and the network of the witness appliance, for systemd-networkd.
// On every other host the wizard leaves both alone.
#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/cli/client/waiting.hpp"
#include "heartbeat/cli/setup/steps/hardware.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/config/here.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <unistd.h>
#include <vector>

namespace inquest::cli::setup {
namespace {

constexpr const char* network_folder = "/etc/systemd/network";
constexpr const char* network_stem = "50-inquest-";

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

bool has_address(const std::string& wanted) {
    const auto here = config::addresses_here().value_or(std::vector<config::LocalAddress>{});
    return std::any_of(here.begin(), here.end(),
                       [&](const auto& one) { return one.address == wanted; });
}

/// `settings`: the lines of each card's [Network] section.
void apply_network(const std::map<std::string, std::string>& settings) {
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

void configure_appliance(const Session& session, const wire::JoinToken& token) {
    const AgreedMember& self = *token.cluster.member(token.member);
    if (self.role != Role::witness)
        stop("the appliance runs no VMs", "remove this node, and invite it with --role witness");
    heading("Network");
    const std::vector<std::string> cards = list_cards();
    const auto ask_card = [&](const std::string& key, const std::string& use, std::size_t place) {
        return session.ask({"network.card." + key, "Card for " + use,
                            cards[std::min(place, cards.size() - 1)],
                            [&](const std::string& card) -> std::optional<Error> {
                                if (std::count(cards.begin(), cards.end(), card) > 0)
                                    return std::nullopt;
                                return Error{"choose from " + listing(cards)};
                            }});
    };
    std::map<std::string, std::string> settings;
    std::vector<std::string> addresses;
    for (const PathAddress& own : self.addresses) {
        const auto address = config::parse_address(own.address);
        if (!address || !config::is_ip(*address)) continue;
        const bool is_short = address->family == config::Family::ipv4;
        const std::string& path = token.cluster.paths.at(own.path.value).name;
        const std::string card = ask_card(path, own.address, addresses.size());
        const std::string prefix = session.ask(
            {"network.prefix." + path, "Prefix length of " + own.address, is_short ? "24" : "64",
             [&](const std::string& bits) -> std::optional<Error> {
                 if (std::stoi(bits) <= (is_short ? 32 : 128)) return std::nullopt;
                 return Error{"give a shorter prefix"};
             }});
        settings[card] += "Address=" + own.address + "/" + prefix + "\n";
        addresses.push_back(own.address);
    }
    if (const std::string gateway =
            session.ask({"network.gateway", "Gateway, for updates and the time", "none"});
        gateway != "none") {
        settings[ask_card("gateway", "the gateway", 0)] += "Gateway=" + gateway + "\n";
        if (const std::string server = session.ask({"network.dns", "DNS server", gateway});
            server != "none")
            write("/etc/resolv.conf", "nameserver " + server + "\n", files::Readers::everybody);
    }
    write("/etc/hostname", self.name + "\n", files::Readers::everybody);
    if (::sethostname(self.name.data(), self.name.size()) != 0)
        tell("The name applies from the next boot.");
    apply_network(settings);
    Waiting waiting(session.command.life.timeout);
    for (const std::string& address : addresses) {
        while (!has_address(address)) {
            if (!waiting.goes_on("the address " + address))
                stop(address + " does not come up", "see `journalctl -u systemd-networkd`");
        }
    }
}

}  // namespace inquest::cli::setup
