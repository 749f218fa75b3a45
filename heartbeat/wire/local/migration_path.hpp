// What inquestd tells the guard about the IP paths to the target of a migration.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace inquest::wire {

struct MigrationPath {
    /// How well the path works, the best first.
    enum class Grade : std::uint8_t {
        sound,
        lossy,   ///< it loses far more heartbeats than another path
        broken,  ///< one node does not hear the other, or large frames are lost
    };
    static constexpr std::size_t grades = 3;

    /// What the settings say about the path, the most wanted first.
    enum class Rank : std::uint8_t {
        chosen,    ///< by `migration_path`
        usual,     ///< the target's first IP path
        other,     ///< nobody has vouched for it, so a migration is encrypted there
        excluded,  ///< by `migration_exclude`
    };
    static constexpr std::size_t ranks = 4;

    std::string name;
    std::string address;  ///< of the target
    Grade grade = Grade::sound;
    Rank rank = Rank::usual;
    std::uint64_t megabits_per_second = 0;  ///< of the source's port; 0: unknown

    friend bool operator==(const MigrationPath&, const MigrationPath&) = default;
};

using MigrationPaths = std::vector<MigrationPath>;

/// Puts the paths in the order in which a migration tries them, and the excluded ones last.
void sort_best_first(MigrationPaths& paths);

/// The paths that a migration may try: a broken one only if no other is left.
MigrationPaths allowed_paths(MigrationPaths paths);

/// The reason of a migration for which allowed_paths() is empty.
inline constexpr const char* no_migration_path =
    "each IP path to the target is off, or in `migration_exclude`";

}  // namespace inquest::wire
