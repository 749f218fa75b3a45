#include "heartbeat/core/cluster/storage_cover.hpp"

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

/// The name of a Fibre Channel port has eight groups too, of two digits each.
bool is_ip_address(std::string_view word) {
    const auto count = [&](char letter) { return std::count(word.begin(), word.end(), letter); };
    if (count('.') == 3) return word.find_first_not_of("0123456789.") == std::string_view::npos;
    return word.find("::") != std::string_view::npos || (count(':') == 7 && word.find(':') > 2);
}

}  // namespace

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

}  // namespace inquest
