// Each fencing, failover and change of legs as a story of its own, for a platform's task list.
//
// Every survivor has the story of a fencing, under the same key. Only the VM's new node has that of
// a failover, and only the bond's node that of its legs. Reading the events again gives the same
// keys.
#pragma once

#include "heartbeat/incidents/event.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace inquest::incidents {

/// A story waits so long for what follows at once, such as the next fence level.
inline constexpr Duration story_settles = std::chrono::seconds(10);
/// An older story is no news.
inline constexpr Duration story_age_max = std::chrono::hours(24);
inline constexpr std::size_t story_lines_max = 40;

struct Story {
    enum class Kind : std::uint8_t { fence, failover, legs };
    using Lines = std::multimap<Wall, std::string>;

    Kind kind = Kind::fence;
    std::string subject{};  ///< the node, the VM or the bond
    std::string key{};      ///< unique in the cluster
    Lines lines{};
    std::string error{};  ///< empty: it has ended well. A later success is another story
    Wall due{};
};

/// False for the many events that change no story.
bool concerns_stories(const Event& event);

class StoryReader {
 public:
    /// One node's events, oldest first.
    void take(const Event& event);
    /// The complete stories, oldest first. Each is returned until it is too old.
    std::vector<Story> stories(Wall now);

 private:
    struct Fencing {
        Story story{};               ///< its error is the first failure of a device
        Story::Lines assignments{};  ///< of its VMs
        std::optional<Wall> failed_at{};
        std::optional<Wall> proven_at{};
        bool has_switched = false;
        bool is_over = false;
    };
    struct Outage {
        Story::Lines lines{};
        std::string key{};   ///< empty: the VM was not assigned to this node
        std::string from{};  ///< the node that has lost it; empty: no failover is under way
        Wall begin{};
        Wall awaited_since{};
        bool is_down = false;
    };
    struct Bond {
        Story::Lines lines{};  ///< since its last story
        std::string key{};     ///< of that story
        std::int64_t hour = 0;
        int stories_in_hour = 0;
    };

    void take_node_entry(const Event& event, const std::string& node);
    void take_verdict(const Event& event);
    void finish_fencing(const Fencing& fencing);
    void take_vm_entry(const Event& event, const std::string& vm);
    void take_assignment(const Event& event, Outage& outage);
    void take_downtime(const Event& event);
    void expire_failover(const std::string& vm, Wall now);
    void finish_failover(const std::string& vm, Wall time, const std::string& error);
    void take_leg(const Event& event);

    std::map<std::string, Fencing> fencings_;  ///< the last of each node
    std::map<std::string, Outage> outages_;    ///< by VM
    std::map<std::string, Bond> bonds_;
    std::map<std::string, Story> stories_;  ///< by key
};

}  // namespace inquest::incidents
