// Opens, feeds and closes this node's watchdog, and tracks whether VMs run here.
//
//   armed, with a lease ──> the keeper opens the device ──> inquest-holder ──> take_opened()
//   FeedWatchdog ─────────> one byte to the device; a separate thread waits for a BMC
//   the guard's status ───> guests()
//
// The core decides when to feed. The caller must call take_opened() and consider() in each wake,
// and leave() and then finish_unguard() before it exits. The watchdog stays armed while a VM may
// run.
#pragma once

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/config/host_config.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/core/node/running_vms.hpp"
#include "heartbeat/daemon/host/boot_mark.hpp"
#include "heartbeat/daemon/host/journal.hpp"
#include "heartbeat/daemon/supervisor/lease_file.hpp"
#include "heartbeat/daemon/supervisor/supervisor_line.hpp"
#include "heartbeat/watchdog/feeder.hpp"

#include <tl/expected.hpp>

#include <filesystem>
#include <optional>
#include <string>

namespace inquest::daemon {

class WatchdogControl {
 public:
    struct Parts {
        SupervisorLine& supervisor;
        Journal& journal;
        std::filesystem::path state;
        std::string boot_id;
        std::filesystem::path run;
        Identity identity;
    };
    explicit WatchdogControl(const Parts& parts);

    /// Requests the watchdog once it is configured, the cluster is armed, and a lease is held.
    void consider(const Node& node, const config::HostConfig& config, Armed armed, Instant now);
    /// Returns true if the cluster's level may have changed the open watchdog's terms.
    bool follow_level(inquest::Level level);
    /// Reads the keeper's replies.
    void receive_from_keeper();
    /// The event for the core, once the holder has handed the watchdog over.
    std::optional<WatchdogOpened> take_opened();
    void feed();
    const LeaseFile& lease_file() const { return lease_file_; }
    LeaseFile& lease_file() { return lease_file_; }
    /// Records whether VMs run. Fails if the boot mark cannot be written; the guard must then not
    /// be trusted.
    tl::expected<void, std::string> take_guard_report(RunningVms guests);
    void guard_left() { guests_ = unreported(); }
    /// The daemon exits, or the node was removed: disarms the watchdog unless a VM may run.
    /// `may_start`: the guard may have been asked to start a VM, whatever it has reported.
    void leave(bool may_start, Duration lease_left);
    /// After leave() and the last feed. The holder feeds from now on, however long the daemon's
    /// exit waits for its disk.
    void finish_unguard();
    /// While the state disk hangs, nothing here writes to it.
    void set_disk_hangs(bool hangs) { disk_hangs_ = hangs; }

    RunningVms guests() const { return guests_; }
    /// The watchdog's terms, as reported to the members; nothing while none is open.
    const std::optional<Watchdog>& watchdog() const { return watchdog_; }
    /// The terms that must be committed for VMs to run here; see watchdog/drivers.hpp.
    std::optional<Watchdog> terms_for_vms(const AgreedMember& self) const;
    /// "iTCO_wdt, 4 s"; empty while none is open.
    const std::string& device() const { return device_; }
    /// Why the watchdog could not be opened.
    const std::optional<std::string>& error() const { return error_; }
    /// Why its reset is in doubt, with the administrator's reason to trust it, if there is one.
    const std::optional<std::string>& doubt() const { return doubt_; }
    /// Why the last feed of the open watchdog failed.
    std::optional<std::string> feed_failure() const;
    /// Why a restart of this daemon would reset the machine; nothing while a holder runs.
    const std::optional<std::string>& holder_error() const { return holder_error_; }

 private:
    void accept(const wire::WatchdogIsOpen& open);
    void judge_trust();
    RunningVms unreported() const;
    void call_holder();
    void watch_holder(Instant now);
    void replace_holder();
    void start_feeder();
    int feed_error();
    void close();

    SupervisorLine& supervisor_;
    Journal& journal_;
    std::filesystem::path run_;
    LeaseFile lease_file_;
    SupervisorLine holder_{Descriptor()};
    BootMark watchdog_mark_;
    BootMark guard_mark_;
    bool guard_was_here_;  ///< in this boot; the mark says so
    RunningVms guests_;
    Descriptor fd_;
    std::optional<watchdog::Feeder> feeder_;  ///< of a driver that blocks
    std::optional<Watchdog> watchdog_;
    wire::WatchdogIsOpen opened_;  ///< as the holder handed it over
    std::optional<Instant> holder_died_at_;
    Instant holder_due_{};  ///< the next look at the holder
    std::optional<std::string> holder_error_;
    std::string device_;
    std::optional<std::string> error_;
    std::optional<std::string> doubt_;
    Instant ask_at_{};    ///< not before
    int feed_errno_ = 0;  ///< of the last feed
    inquest::Level cluster_level_ = 0;
    bool has_called_ = false;
    bool disk_hangs_ = false;
    bool leaving_ = false;
};

}  // namespace inquest::daemon
