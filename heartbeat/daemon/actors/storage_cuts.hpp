// Which fence devices may keep this node from its guests' disks still, and when each is to let it
// in again.
//
// A node that was cut off boots with its storage cut off, and nobody else may end that: the cut
// holds for the boot that was condemned, and only the next one knows that it is another. So each
// boot has every device that cuts this node off let it in once, and runs no guarded VM before. Some
// devices (SCSI reservations) cut off nobody whom they have never let in: for them it is needed
// after every boot, and not only after a cut.
//
// Pure: whoever uses it asks the devices and keeps what `lifted()` says for the same boot's next
// run.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/node/running_vms.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::daemon {

class StorageCuts {
 public:
    /// What decides whether a cut may be lifted now.
    struct Surroundings {
        const ClusterState& state;
        /// This boot is granted a lease, and follows a coordinator: it would know of a
        /// condemnation.
        bool in_touch = false;
        RunningVms guests = RunningVms::unknown;  ///< that run here
        Instant now{};
    };
    struct Turn {
        std::vector<std::string> give_up;  ///< devices whose answer is not waited for any more
        std::vector<FenceDevice> ask;      ///< after that
        std::vector<FenceDevice> query;    ///< for their status alone; answered by `queried`
    };

    /// `lifted_before` is what `lifted()` said last in this boot or in an earlier one; any text
    /// will do.
    StorageCuts(MemberId self, Incarnation incarnation, std::string_view lifted_before);

    /// To be called whenever any of it may have changed, and now and then until all are lifted.
    Turn consider(const Surroundings& now);
    void answered(const std::string& device, bool done, const std::string& why, Instant now);
    enum class Status : std::uint8_t { on, other };
    void queried(const FenceDevice& device, Status status, Instant now);
    /// The entry of that index has begun an attempt on this very boot. It may be over, and this
    /// boot acquitted, before the state is looked at.
    void attempted(std::uint64_t index);

    /// No guarded VM may start: none runs, and the disks may be out of reach.
    bool holds_starts() const { return holds_starts_; }
    /// Why this node is no place for a VM; empty: no device keeps it from its storage.
    std::string trouble() const;
    bool all_lifted() const;
    /// Lines of text for the next run in this boot.
    std::string lifted() const;

 private:
    enum class Word : std::uint8_t {
        in,        ///< the device has let this boot in
        doubtful,  ///< and was asked to cut it off since, in an attempt that came to nothing
    };
    struct Cut {
        FenceDevice device;
        std::string order;  ///< what it is asked, as text: of another plan nothing is known
        bool asked = false;
        bool is_queried = false;
        Instant due{};
        std::string why;  ///< it has not done it
    };

    void follow(const AgreedMember& member, const ClusterState& state, Turn& turn);
    void note_attempt(const AgreedMember& member);
    bool is_lifted(const Cut& cut) const;
    void hold_starts(const Surroundings& now);

    MemberId self_;
    Incarnation incarnation_;
    std::map<std::string, Word> words_;  ///< by order
    std::uint64_t heeded_ = 0;           ///< the newest attempt that is dealt with
    std::vector<Cut> cuts_;
    bool holds_starts_ = false;
};

}  // namespace inquest::daemon
