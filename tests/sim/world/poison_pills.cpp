#include "tests/sim/world/poison_pills.hpp"

#include <algorithm>

namespace inquest::sim {

void PoisonPills::write(std::size_t writer, std::uint32_t run, PathId disk,
                        const LedgerView& told) {
    const auto stands = [&](const PoisonPill& word) {
        return std::any_of(told.condemned.begin(), told.condemned.end(), [&](const auto& known) {
            return known.index == word.index && known.member == word.condemned;
        });
    };
    const auto is_same_block = [](const PoisonPill& a, const PoisonPill& b) {
        return a.disk == b.disk && a.condemned == b.condemned;
    };
    std::erase_if(written_, [&](const PoisonPill& mine) {
        if (mine.writer == writer && mine.run != run) return true;
        if (mine.writer != writer || mine.disk != disk || stands(mine)) return false;
        std::erase_if(words_, [&](const PoisonPill& word) { return is_same_block(word, mine); });
        return true;
    });
    for (const KnownCondemnation& known : told.condemned) {
        const PoisonPill word{disk, known.member, known.incarnation, known.index, writer, run};
        if (known.stage == KnownCondemnation::Stage::appended || has_written(word)) continue;
        std::erase_if(words_, [&](const PoisonPill& old) { return is_same_block(old, word); });
        words_.push_back(word);
        written_.push_back(word);
    }
}

bool PoisonPills::has_written(const PoisonPill& word) const {
    return std::find(written_.begin(), written_.end(), word) != written_.end();
}

}  // namespace inquest::sim
