// The judge of fence devices, from what they truly do: nobody loses power but by a condemnation
// that stands, and by no more devices within a window than the fence rate limit allows. A
// device that lies is no fault of ours: it is told as the assumption that it breaks.
#pragma once

#include "tests/sim/judges/outcome.hpp"
#include "tests/sim/world/watcher.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace inquest::sim {

class FenceOracle : public Watcher {
 public:
    void happened(const World& world, const Event& event) override;
    void agreed(const World& world, std::size_t host, const agreement::Action& action) override;
    void fencing(const World& world, const FenceWork& work) override;

    /// The first break of each of `no-fence-without-condemnation`, `fence-storm` and
    /// `receipt-is-true`.
    const std::vector<Violation>& violations() const { return violations_; }
    /// Assumptions of docs/internals/safety.md that did not hold, a sentence each.
    const std::vector<Violation>& breaches() const { return breaches_; }

 private:
    struct Standing {
        MemberId member;
        std::uint32_t boot_tag = 0;
        std::uint64_t index = 0;
        bool hold_lifted = false;
        bool is_manual = false;  ///< by a person: no part of any storm
        bool is_for_storage = false;
        std::uint64_t attempt = 0;                    ///< the last that has begun; 0: none
        std::map<std::uint64_t, FenceBegun> begun{};  ///< all its attempts, by their index
    };
    struct Cut {
        std::uint64_t condemnation = 0;
        Moment when{};
        std::vector<std::uint64_t> runs{};  ///< of each host's daemon
        bool is_for_storage = false;
    };

    static Cut cut_now(const World& world, std::uint64_t condemnation);
    bool is_in_window(const World& world, const Cut& cut) const;
    Standing* standing(std::uint64_t condemnation);
    bool is_back(const World& world, const Cut& cut);
    void judge_answer(const World& world, std::size_t host, const FenceResultRecorded& answered);
    void judge_receipt(const World& world, std::size_t host, MemberId target);
    void broken(const World& world, std::string rule, std::string what);

    std::vector<Standing> condemned_;
    std::vector<Cut> cuts_;
    std::int64_t fastest_ppm_ = 0;
    Duration stepped_{};         ///< the sum of all steps of the clocks of day, in either direction
    std::uint64_t told_of_ = 0;  ///< the newest entry that was looked at
    std::vector<Violation> violations_;
    std::vector<Violation> breaches_;
};

}  // namespace inquest::sim
