// Writes the host name and the network of the witness appliance, for systemd-networkd.
// On every other host the wizard leaves both alone.
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/cli/client/waiting.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/config/here.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <map>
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
    std::map<std::string, std::string> settings;
    std::vector<std::string> addresses;
    for (const PathAddress& own : self.addresses) {
        const auto address = config::parse_address(own.address);
        if (!address || !config::is_ip(*address)) continue;

        const std::string& path = token.cluster.paths.at(own.path.value).name;
        const std::string card = session.answer("network.card." + path);
        const std::string prefix = session.answer("network.prefix." + path);
        settings[card] += "Address=" + own.address + "/" + prefix + "\n";
        addresses.push_back(own.address);
    }
    if (const std::string gateway = session.answer("network.gateway", "none"); gateway != "none") {
        settings[session.answer("network.card.gateway")] += "Gateway=" + gateway + "\n";
        if (const std::string server = session.answer("network.dns", gateway); server != "none")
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
