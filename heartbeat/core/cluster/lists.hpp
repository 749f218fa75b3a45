// Searches and trims the lists of the replicated state.
#pragma once

#include <algorithm>
#include <cstddef>

namespace inquest {

template <typename List>
void keep_newest(List& list, std::size_t most) {
    if (list.size() > most)
        list.erase(list.begin(), list.end() - static_cast<std::ptrdiff_t>(most));
}

template <typename List, typename Matches>
auto* find_in(List& list, Matches matches) {
    const auto position = std::find_if(list.begin(), list.end(), matches);
    return position == list.end() ? nullptr : &*position;
}

}  // namespace inquest
