#include "heartbeat/cli/text/matrix_picture.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <map>
#include <set>

namespace inquest::cli {
namespace {

/// Who does not hear `speaker` on `path`, of those that could.
struct Deaf {
    std::vector<std::string> listeners;
    std::size_t asked = 0;
};

Deaf deaf_to(const Picture& picture, std::size_t speaker, std::size_t path) {
    Deaf deaf;
    for (std::size_t i = 0; i < picture.views.size(); ++i) {
        const Mark mark = picture.views[i].cells[speaker][path].mark;
        if (i == speaker || !picture.views[i].current || mark == Mark::off) continue;
        ++deaf.asked;
        if (mark == Mark::silent) deaf.listeners.push_back(picture.members[i]);
    }
    return deaf;
}

/// The summary names a node that is down, so its silence needs no sentence.
bool is_down(const api::Status& status, const std::string& node) {
    return std::ranges::any_of(
        status.peers, [&](const api::Peer& peer) { return peer.name == node && !is_up(peer); });
}

/// One sentence for a path that is silent everywhere, else one for each sender that is missed.
std::vector<std::string> silences(const api::Status& status, const Picture& picture) {
    std::vector<std::string> sentences;
    for (std::size_t path = 0; path < picture.paths.size(); ++path) {
        std::vector<std::string> found;
        std::size_t asked = 0;
        std::size_t deaf_count = 0;
        for (std::size_t speaker = 0; speaker < picture.members.size(); ++speaker) {
            if (is_down(status, picture.members[speaker])) continue;
            const Deaf deaf = deaf_to(picture, speaker, path);
            asked += deaf.asked;
            deaf_count += deaf.listeners.size();
            if (deaf.listeners.empty()) continue;
            const bool all = deaf.listeners.size() == deaf.asked && deaf.asked > 1;
            const bool many = deaf.listeners.size() > 1;
            found.push_back(
                (all ? "no node hears "
                     : listing(deaf.listeners) + (many ? " do" : " does") + " not hear ") +
                picture.members[speaker] + " on " + picture.paths[path]);
        }
        if (deaf_count == asked && asked > 0) found = {picture.paths[path] + " is down"};
        sentences.insert(sentences.end(), found.begin(), found.end());
    }
    return sentences;
}

std::string blind_sentence(const std::vector<std::string>& listeners, const std::string& path,
                           const std::string& reason) {
    if (reason == "not-heard-yet")
        return fmt::format("{} {} for a first heartbeat on {}", listing(listeners),
                           listeners.size() == 1 ? "waits" : "wait", path);
    return fmt::format("{} cannot monitor {}{}", listing(listeners), path,
                       reason.empty() ? "" : " (" + reason + ")");
}

/// The nodes that are blind on `path`, by reason.
std::map<std::string, std::vector<std::string>> blind_on(const Picture& picture, std::size_t path) {
    std::map<std::string, std::vector<std::string>> listeners;
    for (std::size_t i = 0; i < picture.views.size(); ++i) {
        if (!picture.views[i].current) continue;
        std::set<std::string> reasons;
        for (const std::vector<Cell>& cells : picture.views[i].cells) {
            if (cells[path].mark == Mark::blind) reasons.insert(cells[path].reason);
        }
        for (const std::string& reason : reasons) listeners[reason].push_back(picture.members[i]);
    }
    return listeners;
}

bool names_path(const std::vector<std::string>& faults, const std::string& path) {
    const std::string text = " " + join(faults, " ") + " ";
    return text.find(" " + path + " ") != std::string::npos ||
           text.find(" " + path + ",") != std::string::npos;
}

}  // namespace

std::vector<std::string> findings(const api::Status& status, const Picture& picture) {
    const std::vector<std::string>& faults = status.matrix.faults;
    std::vector<std::string> sentences;
    if (faults.empty()) sentences = silences(status, picture);
    for (std::size_t path = 0; path < picture.paths.size(); ++path) {
        for (const auto& [reason, listeners] : blind_on(picture, path)) {
            // A fault in the summary has this node's reason, but not that of another node.
            const bool is_in_summary = names_path(faults, picture.paths[path]) &&
                                       std::ranges::count(listeners, status.node) > 0;
            if (!is_in_summary)
                sentences.push_back(blind_sentence(listeners, picture.paths[path], reason));
        }
    }
    return sentences;
}

}  // namespace inquest::cli
