// The deciding thread: one event loop around the core.
//
// The whole of it is the protocol of core/node/node.hpp: wait until the core's deadline, drain
// every socket, wake the core, carry out its actions. Beats do not wake the thread one by one; they
// are read at the next deadline, with the kernel's stamps saying when they came. One wake-up a beat
// interval and path instead of one a beat is most of what this daemon saves.
#pragma once

#include "heartbeat/config/host_config.hpp"
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/daemon/actors/guard_client.hpp"
#include "heartbeat/daemon/control/control.hpp"
#include "heartbeat/daemon/control/reply_context.hpp"
#include "heartbeat/daemon/events/event_log_thread.hpp"
#include "heartbeat/daemon/host/host_files.hpp"
#include "heartbeat/daemon/host/journal.hpp"
#include "heartbeat/daemon/host/privileges.hpp"
#include "heartbeat/daemon/membership/membership.hpp"
#include "heartbeat/daemon/network/links.hpp"
#include "heartbeat/daemon/network/path_history.hpp"
#include "heartbeat/daemon/network/traffic.hpp"
#include "heartbeat/daemon/reload.hpp"
#include "heartbeat/daemon/supervisor/supervisor_line.hpp"
#include "heartbeat/daemon/supervisor/watchdog_control.hpp"
#include "heartbeat/guests/outage_watch.hpp"
#include "heartbeat/guests/storage_watch.hpp"
#include "heartbeat/guests/vm_findings.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/signal_set.hpp>

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace inquest::daemon {

class Deciding {
 public:
    struct Parts {
        MembershipStart membership;
        Identity identity;
        std::filesystem::path etc;  ///< where the files are read again
        std::filesystem::path run;  ///< the folder of the control socket; lives as long as a boot
        Journal& journal;
        std::filesystem::path state;  ///< the folder of the diary, and of what was agreed
        std::string boot_id;
        SupervisorLine supervisor;
    };

    /// Opens everything. Throws Failure with one line where that is not possible.
    explicit Deciding(Parts parts);
    ~Deciding();

    /// Until a signal says stop, and the goodbye has been said. Result: the process's exit code.
    int run();

 private:
    void wait_for_timer();
    void wait_for_signal();
    void wake();
    void read_links();
    void leg_changed(const netmon::LegChange& change);
    void tell_local_half(std::size_t path, bool good, const std::string& reason);
    void carry_out(const Clocks& clocks);
    void report(const Transition& transition, const Clocks& clocks);
    void tell_last_words(const Clocks& clocks);
    PulseWaits owed(Instant now) const;
    void arm();
    void show_state();
    void pat_systemd(Instant now);
    void leave(int signal);
    void reloaded(Reload::Files files);
    void reconfigure(HostFiles files);
    void tell_followed(std::vector<std::string> differences, const Clocks& clocks);
    void fall_silent();
    void tell_supervisor();
    void wait_for_supervisor();
    void hear_supervisor();
    void take_watchdog();
    void leave_watchdog();
    void hand_lease_on();
    void vms_told();
    void follow_adoptions();
    void follow_arming();
    std::unique_ptr<GuardClient> begin_guarding(const std::filesystem::path& run);
    void tell_findings(const AgreementRunner& runner, const Clocks& clocks);
    void tell_storage(const Clocks& clocks);
    void check_health(const Clocks& clocks);
    bool is_disk_hanging() const;
    void report_holder(const Clocks& clocks);
    void report_outages(const AgreementRunner& runner, const Clocks& clocks);
    std::string guard_said(const std::optional<wire::GuardStatus>& presence);
    void report_hypervisor(const std::optional<wire::GuardStatus>& presence);
    bool has_lease() const;
    wire::LeaseUpdate lease_told() const;
    wire::LeaseUpdate bare_lease() const;
    void ledger_told(const LedgerTold& told);
    Membership::Callbacks callbacks();
    ReplyContext context() const;
    Reply reply(const wire::Request& request);
    std::string find_domain(const std::string& name);
    std::string override_veto(const std::string& name, const std::string& person);
    void told(EventLogOutput told);
    bool has_time() const;

    config::HostConfig config_;
    Identity identity_;
    Journal& journal_;
    SupervisorLine supervisor_;
    WatchdogControl watchdog_;
    boost::asio::io_context io_;
    Traffic traffic_;
    Node node_;
    PathHistory history_;
    std::map<std::string, LastWords> last_words_;  ///< by name of the peer, the newest
    Actions actions_;
    EventLog::Health event_log_health_;
    std::vector<Privilege> privileges_;
    boost::asio::posix::stream_descriptor timer_;
    boost::asio::signal_set signals_;
    std::unique_ptr<Links> links_;
    std::unique_ptr<boost::asio::posix::stream_descriptor> supervisor_ready_;
    std::unique_ptr<Control> control_;
    std::unique_ptr<Reload> reload_;
    std::unique_ptr<Membership> membership_;
    std::unique_ptr<GuardClient> guard_;
    Armed armed_ = Armed::no;                ///< as the ledger told last
    bool vms_outlive_lease_ = false;         ///< as the guard told last
    std::optional<bool> has_earlier_offer_;  ///< nothing: the guard has not reported yet
    bool may_own_more_ = false;
    guests::FindingWatch findings_;
    guests::OutageWatch outages_;
    Instant health_due_{};
    bool is_holder_missing_ = false;  ///< as reported last
    guests::StorageWatch storage_;
    Instant storage_due_{};  ///< looked at again then
    bool silent_ = false;    ///< removed from the cluster: it answers people and nobody else
    bool failed_ = false;
    Duration systemd_interval_{};
    Instant systemd_patted_{};
    /// With the nodes alive, all nodes, and a remark.
    using ShownState = std::tuple<Armed, std::size_t, std::size_t, std::string_view>;
    ShownState shown_state_{};
    bool leaving_ = false;
    std::uint64_t turns_ = 0;  ///< of wake(), for whoever reads this node's pulse
    Instant ends_at_ = never;
    std::unique_ptr<EventLogThread> event_log_;  ///< last: it posts to the others
};

}  // namespace inquest::daemon
