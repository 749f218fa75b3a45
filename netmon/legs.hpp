// The legs of the bonds that paths go over: which one works, since when, and what of it is news.
// Pure.
//
// A path stays good while its bond has one leg left. That the other one is gone must be told all
// the same, or nobody knows before the last one goes too.
#pragma once

#include "heartbeat/base/time.hpp"
#include "netmon/local_side.hpp"

#include <span>
#include <string>
#include <vector>

namespace inquest::netmon {

struct KnownLeg {
    LinkIndex bond;
    LinkIndex link;
    std::string bond_name;
    std::string name;
    bool in_use = false;
    std::string trouble;  ///< empty: it works
    Instant since{};      ///< it works since then, or does not; at the latest, for the first look
};

struct LegChange {
    /// `chosen`: Inquest has ordered the bond to use this leg.
    enum class To { broken, good, gone, in_use, chosen };
    To to = To::good;
    std::string bond;
    std::string leg;
    std::string reason;         ///< of `broken` and `chosen`, for a person
    std::vector<PathId> paths;  ///< that go over the bond
};

class Legs {
 public:
    /// Looks at the bonds under these paths, and appends what is new to `changes`. At the first
    /// look only what is broken is news.
    void judge(const Table& table, std::span<const Wanted> paths, Instant now,
               std::vector<LegChange>& changes);

    const std::vector<KnownLeg>& known() const { return known_; }

 private:
    std::vector<KnownLeg> known_;
};

}  // namespace inquest::netmon
