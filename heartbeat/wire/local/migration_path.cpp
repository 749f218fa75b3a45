#include "heartbeat/wire/local/migration_path.hpp"

#include <algorithm>

namespace inquest::wire {
namespace {

bool is_excluded_path(const MigrationPath& path) {
    return path.rank == MigrationPath::Rank::excluded;
}

bool is_better_path(const MigrationPath& one, const MigrationPath& other) {
    if (is_excluded_path(one) != is_excluded_path(other)) return is_excluded_path(other);
    if (one.grade != other.grade) return one.grade < other.grade;
    if (one.rank != other.rank) return one.rank < other.rank;
    return one.megabits_per_second > other.megabits_per_second;
}

}  // namespace

void sort_best_first(MigrationPaths& paths) {
    std::stable_sort(paths.begin(), paths.end(), is_better_path);
}

MigrationPaths allowed_paths(MigrationPaths paths) {
    std::erase_if(paths, is_excluded_path);
    // A black hole for large frames would pass the handshake, and then hold up the memory.
    while (paths.size() > 1 && paths.back().grade == MigrationPath::Grade::broken) paths.pop_back();
    return paths;
}

}  // namespace inquest::wire
