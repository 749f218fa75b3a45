// One machine: power, clocks, links, what it has stored, and the daemon around the core.
//
// The daemon is the loop of core/node/node.hpp as heartbeat/daemon runs it: sockets that fill, a
// drain before every judgement, arrival stamps by the clock of day, overruns, the goodbye. Beside
// it stands the agreement (scribe.hpp) with its disk, and what was agreed becomes the configuration
// that the core follows. When the daemon dies its supervisor speaks (core/node/supervisor.hpp). The
// guests and the watchdog behind them are the machine's (host_vms.cpp).
#pragma once

#include "heartbeat/agreement/bus_peers.hpp"
#include "heartbeat/agreement/self_reports.hpp"
#include "heartbeat/base/random.hpp"
#include "heartbeat/core/detector/bond_rule.hpp"
#include "heartbeat/core/detector/detour_rule.hpp"
#include "heartbeat/core/detector/full_size.hpp"
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/core/node/supervisor_beats.hpp"
#include "heartbeat/fencing/probes.hpp"
#include "heartbeat/fencing/storage_fencing.hpp"
#include "tests/sim/world/cabling.hpp"
#include "tests/sim/world/former_machine.hpp"
#include "tests/sim/world/host_clock.hpp"
#include "tests/sim/world/moment.hpp"
#include "tests/sim/world/papers.hpp"
#include "tests/sim/world/post.hpp"
#include "tests/sim/world/scribe.hpp"
#include "tests/sim/world/watchdog_card.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace inquest::sim {

class GuardLine;

/// What survives a power cut.
struct Stored {
    Incarnation incarnation;
    Session session;
};

class Host {
 public:
    enum class Power : std::uint8_t { off, on, hung };

    /// What follows when systemd has stopped the machine.
    enum class Shutdown : std::uint8_t { none, power_off, reboot };

    struct Parts {
        std::size_t paths;  ///< how many there are
        std::uint64_t seed = 0;
        Papers papers;
        ledger::Restored ledger;
        Keys* keys;
        Post* post;
        Bus* bus;
        agreement::LedgerObserver* onlooker;
        bool has_guard = false;  ///< it may run guarded VMs
        MachineId machine;
        std::uint32_t first_boot_tag = 0;  ///< the founded VMs name it as their owner's
        /// Proposes a report of its guard.
        std::function<RequestId(ClusterEntry::Body)> ask;
        Level program = supported_level;  ///< the newest level that its installed release reads
    };
    explicit Host(Parts parts);
    Host(Host&&) noexcept;  ///< Pre: it was never powered on
    ~Host();

    // What happens to it.
    void power_on(Moment now);  ///< a new incarnation, with its daemon
    void power_off();
    /// After power_off(), for a reset or a reboot: nothing runs yet, but the machine is on.
    void enter_firmware() { is_in_firmware_ = true; }
    void hang(Moment now);
    void shut_down(Shutdown then) { shutdown_ = then; }
    void upgrade() { installed_ = supported_level; }
    void pause(Moment until) { stood_still_ = paused_until_ = std::max(paused_until_, until); }
    void start_daemon(Moment now);  ///< a new session. Pre: the power is on
    /// Without a word: sockets gone. In peace its writes are done first.
    void end_daemon(Scribe::Ending ending = Scribe::Ending::cut);
    void crash(Moment now);  ///< its daemon dies under its supervisor
    void crash_guard(Moment now, Actions& out);
    /// Its system disk goes on in other hardware, which the caller boots next.
    FormerMachine change_machine(Moment now, MachineId machine);
    void lose_disk();
    /// A bare machine: nothing on it speaks of any cluster.
    void reset();
    /// What `inquest join` writes. Pre: it is bare, or had this very invitation before.
    void enroll(Papers papers);
    void be_removed();
    void lag(Duration longest) { lag_ = longest; }
    void drift(Moment now, std::int64_t ppm);
    void step_clock(Duration by);

    /// A datagram reaches its network card.
    void receive(Moment now, PathId path, Post::Letter letter);

    /// What its link does now; the daemon learns of it with read_links(). True: that is a change.
    bool set_carrier(PathId path, bool carrier) {
        return std::exchange(links_[path.value].carrier, carrier) != carrier;
    }

    BondState exchange_bond(const BondState& state) { return std::exchange(bond_, state); }

    /// What one run of its daemon finds out about its links.
    struct LinkRules {
        FullSizeWatch sizes;
        BondRule bond{};
        Moment probes_due{};
        Moment bond_due{};
        std::uint64_t targets_index = 0;      ///< of the state whose members `sizes` probes
        std::optional<DetourRule> detours{};  ///< nothing until it has read the kernel's routes
        Moment detours_due{};
    };
    LinkRules& link_rules() { return *link_rules_; }  ///< Pre: runs()
    const LinkRules& link_rules() const { return *link_rules_; }

    // The daemon at work. Each appends the core's actions.
    void read_links(Moment now, Actions& out);
    void leave(Moment now, Actions& out);
    /// Drains all sockets and judges. `heard` sees each beat before the core does.
    using Heard = std::function<void(const BeatHeard&, Moment)>;
    /// Sees each beat that only the key for removal notices verifies.
    using Outdated = std::function<void(const Beat&, PathId)>;
    void wake(Moment now, const Heard& heard, const Outdated& outdated, Actions& out);

    /// What its supervisor says, as long as no daemon speaks.
    void keep(Moment now, Actions& out);
    /// When it has something to say again; end_of_time: never.
    Moment supervisor_due(Moment now);

    /// What others read of its memory over RDMA, also while its software stands still; nothing
    /// where no daemon of the cluster has any.
    std::optional<PulseCount> pulse() const {
        if (node_ == nullptr || power_ == Power::off || papers_.removed) return std::nullopt;
        return PulseCount{life_.incarnation, life_.session, turns_};
    }
    /// It has read another one's.
    void see_pulse(Moment now, MemberId of, PathId path, const PulseCount& count, Actions& out) {
        const Instant here = clock_.since_boot(now);
        node_->step(here, PulseSeen{of, path, count, here}, out);
    }
    /// A disk says that this boot of it is condemned.
    void be_warned(Moment now, Incarnation incarnation, std::uint64_t condemnation, Actions& out);

    // Its guests, and its watchdog.
    void feed_watchdog(Moment now) { card_.feed(now); }
    /// The holder feeds or disarms in the place of a daemon, at the last moment. False: it may not.
    bool hold_watchdog(Moment now);
    /// When its watchdog resets it, unless it is fed; end_of_time: it has none open.
    Moment resets_at() const { return card_.fires_at(); }
    /// Are there guests that execute, or would when it goes on?
    bool runs_vms() const;
    /// Does that VM execute here now?
    bool executes(const VmUuid& vm, Moment now) const;
    /// nullptr on a witness, and in a world without VMs.
    Guard* guard() { return guard_.get(); }
    const Guard* guard() const { return guard_.get(); }
    GuardLine* guard_line() { return guard_line_.get(); }
    const GuardLine* guard_line() const { return guard_line_.get(); }
    /// What it owes to the others as soon as they can hear it.
    agreement::OwnStatus own_status() const;
    /// Its decisions about storage devices; none without a guard.
    fencing::StorageFencing* storage() { return storage_.get(); }
    fencing::Probes* probes() { return probes_.get(); }
    std::vector<agreement::PowerQuery> due_probes(Moment now);
    fencing::Steps step_storage(Moment now);

    // Its cluster.
    MemberId self() const { return papers_.self; }
    const Papers& papers() const { return papers_; }
    /// Runs with what was agreed; true where that is another configuration than before. Pre: runs()
    bool update_from(Moment now, Actions& out);
    /// What its ledger says now; true where that is news to its core. Pre: runs()
    bool tell_core(Moment now, Actions& out);
    const LedgerView& told() const { return told_; }        ///< as its core knows it
    KeyHandle signing() const { return keys_of_.front(); }  ///< Pre: it is not bare
    bool understands(KeyHandle key) const;
    bool is_retired(KeyHandle key) const;  ///< Pre: it understands the key
    /// Is this a member of its configuration?
    bool knows(MemberId member) const;
    /// Is this one of those that its bus reaches?
    bool reaches(MemberId member) const { return bus_peers_.has(member); }
    void let_go(Moment now) { bus_peers_.expire(scribe_.ledger(), clock_.since_boot(now)); }
    /// Members that it follows as such, and those that have gone so lately that it beats to them
    /// still: by that they learn it. Ascending.
    const std::vector<MemberId>& audience(Moment now);

    // The agreement beside it.
    Scribe& scribe() { return scribe_; }
    const Scribe& scribe() const { return scribe_; }
    bool has_carrier(PathId path) const { return links_[path.value].carrier; }
    /// When the agreement has something to do; end_of_time: never by itself. Pre: runs()
    Moment agreement_due(Moment now) const;
    /// When its scheduler lets it, if it asks for that moment.
    Moment scheduled(Moment due);
    Duration lag() const { return lag_; }
    bool lags() const { return lag_ > Duration{}; }

    // What it is.
    Power power() const { return power_; }
    /// What an honest BMC says.
    bool is_switched_on() const { return power_ != Power::off || is_in_firmware_; }
    /// When it last began to hang, or its last pause ends.
    std::optional<Moment> stood_still() const { return stood_still_; }
    Duration watchdog_timeout() const { return card_.timeout(); }
    Shutdown shutdown() const { return shutdown_; }
    /// As heartbeat/daemon/node/witness_stay.cpp. Nothing: the daemon may stop.
    std::optional<placement::HypervisorStatus> witness_report(Moment now);
    /// systemd stops inquestd, Ceph and corosync once the guard has ended.
    bool stops_services() const;
    /// The newest level that its daemon reads.
    Level program() const { return program_; }
    /// Its kernel runs, with or without a daemon.
    bool is_up(Moment now) const { return power_ == Power::on && now >= paused_until_; }
    MachineId machine() const { return machine_; }
    const HostClock& clock() const { return clock_; }
    bool runs() const { return node_ != nullptr && power_ == Power::on; }  ///< its daemon
    /// Its disk is damaged: the daemon says so and ends, until the node is reset.
    bool refuses_to_start() const {
        return power_ == Power::on && node_ == nullptr && papers_.self != no_member_id &&
               !papers_.removed && scribe_.disk().damaged();
    }
    /// One that was removed beats no more, and answers nobody but those who settle its removal.
    bool is_member() const { return runs() && !papers_.removed; }
    bool awake(Moment now) const { return runs() && now >= paused_until_; }
    Moment paused_until() const { return paused_until_; }
    const Node& node() const { return *node_; }  ///< Pre: runs()
    /// By its own clocks; zero: it has none. Pre: runs()
    Duration lease_remaining(Moment now) const {
        return node_->lease().remaining({clock_.since_boot(now), clock_.raw(now)});
    }
    const Stored& stored() const { return stored_; }
    /// Under which numbers its daemon runs, or ran last; a disk that is lost meanwhile changes
    /// none.
    const Stored& life() const { return life_; }
    std::uint32_t boot_tag() const { return boot_tag_; }
    /// When the daemon has said goodbye long enough to end; end_of_time: it is not leaving.
    Moment leaves_at() const { return leaves_at_; }
    /// Changes with each start of the daemon.
    std::uint32_t run() const { return run_; }
    std::uint32_t alarm() const { return alarm_; }
    /// When the daemon will wake, as its scheduler pleases. A new alarm voids the one before.
    Moment set_alarm(Moment now);
    /// Is that another moment than the alarm was set for?
    bool wants_another_alarm() const { return node_ && node_->next_deadline() != asked_for_; }
    /// When its node last asked to be woken, before it wakes or was woken now: what it is told in
    /// between brings that forward.
    Instant asked_for() const { return asked_for_; }

 private:
    struct Waiting {
        Post::Letter letter;
        Duration stamp;  ///< clock of day
        Moment arrived;
    };
    struct Link {
        bool carrier = true;
        bool told_good = false;  ///< what the daemon has told the core
        bool told_broken = false;
        std::vector<Waiting> socket;
        bool overran = false;
    };

    std::vector<MemberId> members() const;
    void take_up_keys();
    bool is_notice_key(KeyHandle key) const;
    void drain(Moment now, const Heard& heard, const Outdated& outdated, Actions& out);
    void empty_sockets();

    // host_vms.cpp
    void open_guard_line(Moment now);
    void tick_vms(Moment now, Actions& out);
    void hand_lease_on(Moment now);
    void end_vms();
    void open_watchdog(Moment now, const ClusterState& state, Actions& out);
    void close_watchdog_if_idle();

    Papers papers_;
    Keys* keys_;
    Post* post_;
    Bus* bus_;
    agreement::LedgerObserver* onlooker_;
    Random random_;
    Random scheduler_;  ///< of the agreement's alarms
    HostClock clock_;
    Power power_ = Power::off;
    bool is_in_firmware_ = false;
    std::optional<Moment> stood_still_;
    Shutdown shutdown_ = Shutdown::none;
    std::optional<Moment> stays_since_;
    bool vms_outlive_lease_ = false;
    Level installed_;
    Level program_ = installed_;
    Stored stored_;
    Stored life_;
    std::uint32_t boot_tag_ = 0;
    std::unique_ptr<Node> node_;  ///< none while no daemon runs
    std::unique_ptr<LinkRules> link_rules_;
    BondState bond_;  ///< stays as it is in a world without bonds
    SupervisorBeats supervisor_;
    MachineId machine_;
    std::uint32_t first_boot_tag_;  ///< 0 once it has booted
    std::function<RequestId(ClusterEntry::Body)> ask_;
    std::unique_ptr<Guard> guard_;
    std::unique_ptr<GuardLine> guard_line_;  ///< of the daemon that runs, or ran last
    Stopwatches stopwatches_handed_on_;
    LeaseEnd handed_on_;                                ///< to the holder, and to the next daemon
    bool enforces_lease_ = true;                        ///< as its lease file says
    std::unique_ptr<fencing::StorageFencing> storage_;  ///< likewise
    std::unique_ptr<fencing::Probes> probes_;           ///< likewise
    std::uint64_t probed_index_ = 0;                    ///< of the state that they follow
    std::string storage_file_;                          ///< what it has saved
    WatchdogCard card_;
    bool card_told_ = false;  ///< the core knows that it is open
    Scribe scribe_;
    std::vector<KeyHandle> keys_of_;  ///< what its papers say; the first signs
    std::vector<MemberId> audience_;
    agreement::BusPeers bus_peers_;
    Moment farewell_until_ = end_of_time;  ///< then the audience is shorter
    std::vector<Link> links_;              ///< [path]
    Moment paused_until_{};
    Moment leaves_at_ = end_of_time;
    Duration lag_{};
    Instant emptied_{};  ///< when the sockets were last empty
    LedgerView told_;    ///< as the core knows it
    std::uint32_t run_ = 0;
    std::uint32_t alarm_ = 0;
    std::uint64_t turns_ = 0;  ///< how often its daemon has woken
    Instant asked_for_{};
    Duration realtime_error_{};  ///< of the clock of day; a reboot does not mend it
};

}  // namespace inquest::sim
