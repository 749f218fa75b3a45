// A finding that a person has silenced with `inquest health mute`. No rule of the cluster reads it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace inquest {

inline constexpr std::size_t mutes_max = 128;
inline constexpr std::size_t mute_subject_bytes_max = 255;

/// As an entry it replaces the mute of that code and subject, and drops those that have expired.
struct FindingMuted {
    std::string code;
    std::string subject{};  ///< empty: every subject
    std::string user{};
    std::int64_t wall_seconds = 0;
    std::uint32_t length_seconds = 0;  ///< 0 ends the mute

    friend bool operator==(const FindingMuted&, const FindingMuted&) = default;
};

/// The codecs admit no later time, so that no sum of times overflows.
inline constexpr std::int64_t mute_wall_seconds_max = std::int64_t{1} << 32;

}  // namespace inquest
