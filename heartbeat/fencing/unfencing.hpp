// Checks and restores this node's own storage access.
//
// Only the node itself unfences: some devices (fence_scsi) act on the machine that runs them. Each
// boot orders "on" once for each storage device, and starts no VM on that storage before; SCSI
// reservations need that registration after every boot. It does so again after an attempt on this
// boot, and when the minutely check finds it cut.
//
// A late "on" would lift the next cut. So the node commits the order first, and the cluster does
// not count a cut that races it.
#pragma once

#include "heartbeat/fencing/steps.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::fencing {

class Unfencing {
 public:
    /// `saved`: what saved() returned last, in this boot or an earlier one. Any text will do.
    Unfencing(MemberId self, Incarnation incarnation, std::string_view saved);

    /// The state has changed.
    void update_from(const Context& context, StepWriter& out);
    void step(const Context& context, StepWriter& out);
    void take(const CommandResult& result, Instant now, StepWriter& out);
    /// The entry of that index has begun an attempt on this boot. The boot may be acquitted before
    /// the next step sees the state.
    void attempted(std::uint64_t index);

    struct VmHold {
        std::string why;
        bool bars_start = false;  ///< false: a VM that is here already may restart
    };
    /// Why this node is no place for that VM; nothing: no device keeps it from its disks.
    std::optional<VmHold> hold_on(const GuardedVm& vm) const;
    /// The trouble with the first device that may keep this node from a storage, or empty.
    std::string error() const;
    bool has_access() const;
    /// For the daemon's next run in this boot.
    std::string saved() const;
    Instant next_deadline() const;

 private:
    enum class Access : std::uint8_t {
        unknown,   ///< this boot has neither unfenced itself nor seen the status "on"
        restored,  ///< it has
        doubtful,  ///< an attempt or a check came after that
    };
    struct Announcement {
        RequestId request;
        Instant asked_at{};
    };
    struct Device {
        FenceDevice settings;
        std::string key;  ///< its command as text: other options make it another device
        Instant due{};
        std::optional<CommandId> query{};
        std::optional<CommandId> command{};
        std::optional<Announcement> announcement{};
        std::uint64_t begun = 0;     ///< index of the UnfencingBegun of `command`
        bool is_checked = false;     ///< its status was asked since it became doubtful
        bool needs_alert = false;    ///< it has reported off
        bool has_alerted = false;    ///< and the alert has yet to be resolved
        std::uint32_t failures = 0;  ///< in a row
        Instant failed_at{};
        bool bars_starts = false;  ///< the node has been idle, and without this access ever since
        std::string error{};
    };

    Access access(const Device& device) const;
    void doubt(Device& device);
    std::string error_of(const Device& device) const;
    void note_idleness(const Context& context);
    void check(Device& device, const Context& context, StepWriter& out);
    void lift(Device& device, const Context& context, StepWriter& out);
    void take_status(Device& device, const CommandResult& result, Instant now);
    void take_lift(Device& device, const CommandResult& result, Instant now, StepWriter& out);

    MemberId self_;
    Incarnation incarnation_;
    std::string name_;
    std::map<std::string, Access> access_;  ///< by Device::key
    std::uint64_t heeded_ = 0;              ///< the newest attempt that is dealt with
    std::vector<Device> devices_;
    bool is_idle_ = false;  ///< it lacks an access, and has no VM
    bool has_lost_vm_ = false;
};

}  // namespace inquest::fencing
