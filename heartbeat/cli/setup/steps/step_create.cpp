// Chooses the names and the paths of a new cluster.
#include "heartbeat/cli/arguments/placed_address.hpp"
#include "heartbeat/cli/commands/disk_device.hpp"
#include "heartbeat/cli/setup/steps/path_proposals.hpp"
#include "heartbeat/cli/setup/steps/proxmox_hints.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/cli/text/table.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <unistd.h>
#include <vector>

namespace inquest::cli::setup {
namespace {

using Proposals = std::vector<PathProposal>;

std::string host_name() {
    std::array<char, 256> whole{};
    ::gethostname(whole.data(), whole.size() - 1);
    const std::string name(whole.data());
    const std::string first = lower_case(name.substr(0, name.find('.')));
    return is_valid_name(first) ? first : "";
}

void show_proposals(const Proposals& proposals) {
    Column names{"path", {}}, addresses{"address", {}}, devices{"device", {}},
        remarks{"remark", {}};
    for (const PathProposal& path : proposals) {
        names.cells.push_back(path.name);
        addresses.cells.push_back(path.address);
        devices.cells.push_back(clean(path.device));
        const bool has_corosync = !corosync_link(path.plain_address()).empty();
        remarks.cells.push_back(clean((has_corosync ? "(corosync) " : "") + path.remark));
    }
    print(table({.width = 79}, {names, addresses, devices, remarks}));
}

/// `answer` has names or interfaces of proposals, and PATH=ADDRESS for other paths.
tl::expected<Proposals, std::string> chosen_paths(const Proposals& proposals,
                                                  const std::string& answer) {
    Proposals chosen;
    std::vector<std::string> written;
    for (const std::string& item : items_of(answer)) {
        auto known = std::ranges::find(proposals, item, &PathProposal::name);
        if (known == proposals.end())
            known = std::ranges::find(proposals, item, &PathProposal::device);
        if (known == proposals.end() && item.find('=') == std::string::npos)
            return tl::unexpected(
                item + " is no proposed path or interface; write your own as PATH=ADDRESS");
        chosen.push_back(known == proposals.end() ? PathProposal{} : *known);
        written.push_back(known == proposals.end() ? item : known->name + "=" + known->address);
    }
    const auto parsed = parse_addresses(written);
    if (!parsed) return tl::unexpected(parsed.error());
    if (parsed->empty()) return tl::unexpected<std::string>("name at least one path");
    for (std::size_t i = 0; i < chosen.size(); ++i) {
        const PlacedAddress& own = (*parsed)[i];
        if (!is_valid_name(own.path)) return tl::unexpected<std::string>(name_rule);
        if (chosen[i].name.empty())
            chosen[i] = {own.path, (own.kind == PathKind::rdma ? "rdma:" : "") + own.address,
                         own.fate.empty() ? own.path : own.fate, ""};
    }
    return chosen;
}

/// An interrupted run may have prepared the disk. `disk init` still refuses one that is in use.
bool is_prepared(const std::string& device, const std::string& cluster) {
    auto disk = DiskDevice::open(device, DiskDevice::For::reading);
    if (!disk || !disk->read()) return false;
    const auto header = wire::decode_disk_header(disk->block(0));
    return header && header->cluster == cluster;
}

Proposals ask_paths(const Session& session) {
    heading("Heartbeat paths");
    Proposals proposals = propose_paths(find_hardware());
    if (session.is_at_terminal() || session.will_confirm("mend_bonds") ||
        session.assumes("mend_bonds")) {
        for (PathProposal& path : proposals) path.address += path.tag;
    }
    if (proposals.empty())
        tell("No network of this host has an address yet.");
    else
        show_proposals(proposals);
    tell("Use at least two independent paths. Write one of your own as PATH=ADDRESS.");
    if (!proxmox_cluster().self.empty())
        tell(
            "Include a path that corosync does not use: it outlasts a fault of corosync's "
            "network.");
    std::vector<std::string> recommended;
    for (const PathProposal& path : proposals) {
        if (path.is_recommended) recommended.push_back(path.name);
    }
    const auto check = [&](const std::string& answer) -> std::optional<Error> {
        const auto chosen = chosen_paths(proposals, answer);
        if (chosen) return std::nullopt;
        return Error{chosen.error()};
    };
    return *chosen_paths(proposals,
                         session.ask({"paths", "Paths to use", join(recommended, " "), check}));
}

bool shares_one_switch(const Session& session, const Proposals& paths) {
    if (!session.has_answer("one_switch") &&
        !(session.is_at_terminal() && may_have_two_switches(paths)))
        return false;
    std::vector<std::string> names;
    for (const PathProposal& path : paths) {
        if (is_switched_ethernet(path)) names.push_back(path.name);
    }
    if (names.empty()) return false;
    tell("Look at the cables of " + listing(names) +
         ". A stack that reboots as a whole is one switch.");
    return session.confirms({"one_switch", "Do these cards share one switch?", "no"});
}

/// True if the question for the one switch leaves the path's failure domain open. Two of three
/// cards may share a switch, as may two RDMA ports, and a disk or RoCE may lie behind the LAN's.
bool is_fate_open(const PathProposal& path, const Proposals& paths) {
    if (may_span_switches(path.fate)) return false;
    const auto is_infiniband = [](const PathProposal& one) {
        return one.address.starts_with("rdma:") && !one.device.empty();
    };
    if (is_infiniband(path)) return std::ranges::count_if(paths, is_infiniband) > 1;
    if (!is_switched_ethernet(path)) return true;
    std::set<std::string> switches;
    for (const PathProposal& one : paths) {
        if (is_switched_ethernet(one) && !may_span_switches(one.fate)) switches.insert(one.fate);
    }
    return switches.size() > 2;
}

}  // namespace

void create_cluster(const Session& session) {
    const std::string known = lower_case(proxmox_cluster().cluster);
    const std::string cluster =
        session.ask({"cluster", "Name of the cluster", is_valid_name(known) ? known : "prod"});
    std::vector<std::string> init{
        "init",  "--no-start", "--cluster",
        cluster, "--node",     session.ask({"node", "Name of this node", host_name()})};
    Proposals paths = ask_paths(session);
    if (shares_one_switch(session, paths)) put_on_one_switch(paths);
    const auto is_asked = [&](const PathProposal& path) {
        return !session.is_at_terminal() || is_fate_open(path, paths);
    };
    if (std::ranges::any_of(paths, is_asked))
        tell("Paths through the same switch fail together: give them the same failure domain.");
    std::vector<std::string> disks;
    for (const PathProposal& path : paths) {
        const std::string fate =
            is_asked(path)
                ? session.ask({"fate." + path.name, "Failure domain of " + path.name, path.fate})
                : path.fate;
        init.insert(init.end(), {"--address", path.name + "=" + path.address + "@" + fate});
        if (!path.address.starts_with("slot-")) continue;
        // A script has to name the disk that it overwrites.
        disks.push_back(session.ask({"disk." + path.name, "Disk to overwrite for " + path.name,
                                     session.is_scripted() ? "" : path.device}));
        init.insert(init.end(), {"--device", path.name + "=" + disks.back()});
    }
    for (const std::string& disk : disks) {
        std::vector<std::string> words{"disk", "init", disk, "--cluster", cluster};
        if (is_prepared(disk, cluster)) words.emplace_back("--yes");
        must(session.run(words));
    }
    must(session.run(init));
}

}  // namespace inquest::cli::setup
