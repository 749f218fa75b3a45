// Writes the files of a new cluster's first node.
#include "heartbeat/cli/arguments/placed_address.hpp"
#include "heartbeat/cli/commands/disk_device.hpp"
#include "heartbeat/cli/setup/steps/path_proposals.hpp"
#include "heartbeat/cli/setup/steps/proxmox_hints.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <unistd.h>
#include <vector>

namespace inquest::cli::setup {
namespace {

using Proposals = std::vector<PathProposal>;

/// An interrupted run may have prepared the disk. `disk init` still refuses one that is in use.
bool is_prepared(const std::string& device, const std::string& cluster) {
    auto disk = DiskDevice::open(device, DiskDevice::For::reading);
    if (!disk || !disk->read()) return false;
    const auto header = wire::decode_disk_header(disk->block(0));
    return header && header->cluster == cluster;
}

Proposals answered_paths(const Session& session) {
    Proposals proposals = propose_paths(find_hardware());
    std::vector<std::string> recommended;
    for (PathProposal& path : proposals) {
        if (session.is_yes("mend_bonds")) path.address += path.tag;
        if (path.is_recommended) recommended.push_back(path.name);
    }
    const auto check = [&](const std::string& answer) -> std::optional<Error> {
        const auto chosen = chosen_paths(proposals, answer);
        if (chosen) return std::nullopt;
        return Error{chosen.error()};
    };
    return *chosen_paths(proposals, session.answer("paths", join(recommended, " "), check));
}

}  // namespace

std::string short_host_name() {
    std::array<char, 256> whole{};
    ::gethostname(whole.data(), whole.size() - 1);
    const std::string name(whole.data());
    return lower_case(name.substr(0, name.find('.')));
}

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

void create_cluster(const Session& session) {
    const std::string known = lower_case(proxmox_cluster().cluster);
    const std::string cluster = session.answer("cluster", is_valid_name(known) ? known : "prod");
    std::vector<std::string> init{"init",  "--no-start", "--cluster",
                                  cluster, "--node",     session.answer("node", short_host_name())};
    Proposals paths = answered_paths(session);
    if (session.says_yes("one_switch")) put_on_one_switch(paths);
    std::vector<std::string> disks;
    for (const PathProposal& path : paths) {
        const std::string fate = session.answer("fate." + path.name, path.fate);
        init.insert(init.end(), {"--address", path.name + "=" + path.address + "@" + fate});
        if (!path.address.starts_with("slot-")) continue;
        // The disk is overwritten, so it has no default.
        disks.push_back(session.answer("disk." + path.name));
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
