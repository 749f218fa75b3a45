#include "heartbeat/core/cluster/storage_cover.hpp"

#include "heartbeat/core/settings/digest.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

namespace inquest {
namespace {

std::vector<std::string_view> words_of(std::string_view plug) {
    std::vector<std::string_view> words;
    while (!plug.empty()) {
        words.push_back(plug.substr(0, plug.find_first_of(", ")));
        plug.remove_prefix(std::min(words.back().size() + 1, plug.size()));
    }
    return words;
}

}  // namespace

/// The name of a Fibre Channel port has eight groups too, of two digits each.
bool is_ip_address(std::string_view word) {
    const auto count = [&](char letter) { return std::count(word.begin(), word.end(), letter); };
    if (count('.') == 3) return word.find_first_not_of("0123456789.") == std::string_view::npos;
    return word.find("::") != std::string_view::npos || (count(':') == 7 && word.find(':') > 2);
}

std::vector<std::string_view> plug_words(const FenceDevice& device, MemberId member) {
    const auto found = std::ranges::find(device.plugs, member, &FencePlug::member);
    if (found == device.plugs.end()) return {};
    std::vector<std::string_view> words = words_of(found->plug);
    std::erase(words, std::string_view());
    return words;
}

std::vector<FenceDevice> devices_that_cut(const ClusterState& state, const AgreedMember& member) {
    const auto is_cut = [&](const std::string& storage) {
        return std::ranges::binary_search(member.condemnation->fenced_storages, digest_of(storage));
    };
    std::vector<FenceDevice> all;
    for (const FenceLevel& level : member.fence.levels) {
        for (const FenceMethod& part : level) {
            const FenceDevice* device = state.device(part.device);
            if (device != nullptr && device->proves == FenceProof::storage &&
                std::ranges::any_of(device->covers, is_cut) &&
                std::ranges::count(all, *device) == 0)
                all.push_back(*device);
        }
    }
    if (!all.empty()) return all;
    // An administrator has changed its fence levels since.
    for (const FenceDevice& device : state.devices) {
        if (std::ranges::any_of(device.covers, is_cut) && !plug_words(device, member.id).empty() &&
            all.size() < fence_parts_max)
            all.push_back(device);
    }
    return all;
}

std::string storage_fence_gap(const ClusterState& state, const FenceDevice& device,
                              MemberId member) {
    if (device.proves != FenceProof::storage) return "";
    if (device.covers.empty())
        return "it covers no storage, so its cut frees no VM: set `covers`, and push the "
               "configuration";
    for (const FencePlug& plug : device.plugs) {
        const std::vector<std::string_view> cut = words_of(plug.plug);
        if (plug.member != member || std::none_of(cut.begin(), cut.end(), is_ip_address)) continue;
        for (const PathAddress& own : state.member(member)->addresses) {
            if (is_ip(state.paths[own.path.value].kind) &&
                std::count(cut.begin(), cut.end(), own.address) == 0)
                return fmt::format("its plug lacks the node's address {}, so its cut frees no VM",
                                   own.address);
        }
    }
    return "";
}

bool covers_disk_of(const FenceDevice& device, const GuardedVm& vm) {
    return std::ranges::any_of(device.covers, [&](const std::string& name) {
        return std::ranges::count(vm.settings.disks, digest_of(name), &AgreedDisk::storage) > 0;
    });
}

}  // namespace inquest
