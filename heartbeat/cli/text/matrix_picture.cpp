#include "heartbeat/cli/text/matrix_picture.hpp"

#include "heartbeat/base/ids.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <optional>
#include <string_view>

namespace inquest::cli {
namespace {

std::vector<std::string> names(std::vector<std::string> list, std::size_t count_max) {
    list.resize(std::min(list.size(), count_max));
    return list;
}

std::optional<std::size_t> place(const std::vector<std::string>& names, std::string_view name) {
    const auto found = std::find(names.begin(), names.end(), name);
    if (found == names.end()) return std::nullopt;
    return static_cast<std::size_t>(found - names.begin());
}

Mark mark_of(const api::Word<PathState>& state, const api::Word<BlindReason>& reason) {
    if (state == PathState::blind) return reason == BlindReason::off ? Mark::off : Mark::blind;
    if (state == PathState::fresh) return Mark::fresh;
    if (state == PathState::late) return Mark::late;
    if (state == PathState::silent) return Mark::silent;
    if (state == PathState::frozen) return Mark::frozen;
    return Mark::unknown;
}

template <typename Enum>
api::Word<Enum> word_at(const std::vector<api::Word<Enum>>& list, std::size_t index) {
    return index < list.size() ? list[index] : api::Word<Enum>();
}

View view_of(const api::MatrixView& reply, const Picture& picture, std::size_t listener) {
    View view;
    view.known = true;
    view.current = reply.current;
    const auto age = reply.age;
    view.age = age ? format_duration(*age) : "";
    view.cells.assign(picture.members.size(), std::vector<Cell>(picture.paths.size()));
    for (const api::MatrixRow& row : reply.rows) {
        const auto speaker = place(picture.members, row.peer);
        if (!speaker || *speaker == listener) continue;
        for (std::size_t path = 0; path < picture.paths.size(); ++path) {
            Cell& cell = view.cells[*speaker][path];
            cell.reason = word_at(row.reasons, path).text();
            cell.mark = mark_of(word_at(row.cells, path), word_at(row.reasons, path));
        }
    }
    return view;
}

}  // namespace

Picture picture_of(const api::PathMatrix& matrix) {
    Picture picture;
    picture.members = names(matrix.members, members_max);
    picture.paths = names(matrix.paths, paths_max);
    picture.views.resize(picture.members.size());
    for (View& view : picture.views) {
        view.cells.assign(picture.members.size(), std::vector<Cell>(picture.paths.size()));
    }
    for (const api::MatrixView& reply : matrix.views) {
        const auto listener = place(picture.members, reply.observer);
        if (listener) picture.views[*listener] = view_of(reply, picture, *listener);
    }
    for (std::size_t i = 0; i < picture.views.size(); ++i) {
        for (Cell& cell : picture.views[i].cells[i]) cell.mark = Mark::self;
    }
    return picture;
}

}  // namespace inquest::cli
