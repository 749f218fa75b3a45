#include "heartbeat/daemon/membership/agreement_runner.hpp"

#include "heartbeat/agreement/introduction.hpp"
#include "heartbeat/bus/ping_timers.hpp"
#include "heartbeat/core/cluster/cluster_rules.hpp"
#include "heartbeat/core/cluster/fence_story.hpp"
#include "heartbeat/daemon/host/wall_time.hpp"
#include "heartbeat/service/clocks.hpp"
#include "heartbeat/service/failure.hpp"
#include "heartbeat/wire/bus/join_token.hpp"

#include <boost/asio/post.hpp>
#include <fmt/format.h>
#include <sodium.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <unistd.h>

namespace inquest::daemon {
namespace {

using namespace std::chrono_literals;
namespace asio = boost::asio;

/// How long this node asks for something of its own before it asks anew.
constexpr Duration own_request_time = 30s;
/// A link of knet carries after its second ping. For this long after the start, all pings are
/// quick.
constexpr Duration quick_pings_time = 5s;
/// A boot that was not accepted yet.
constexpr Duration boot_told_again = 5s;

std::uint64_t drawn() {
    std::uint64_t number = 0;
    while (number == 0) ::randombytes_buf(&number, sizeof number);
    return number;
}

/// The ledger's timings follow the beats': `default` and `fast` give those of DESIGN's table.
agreement::Settings settings_of(const Identity& identity, const Timing& timing) {
    agreement::Settings settings;
    settings.ledger.self = identity.self;
    settings.ledger.seed = drawn();
    settings.boot = {identity.self, identity.incarnation, identity.boot_tag,
                     MachineId(identity.machine)};
    const bool fast = timing.path_limit < 100ms;
    settings.ledger.append_interval = fast ? 50ms : 100ms;
    settings.ledger.election_min =
        fast ? Duration(150ms) : std::clamp<Duration>(timing.path_limit / 2, 400ms, 2s);
    settings.ledger.election_max = 2 * settings.ledger.election_min;
    return settings;
}

std::vector<bus::Peer> pinged_quickly(std::vector<bus::Peer> peers) {
    for (bus::Peer& peer : peers) peer.ping_interval = {};
    return peers;
}

std::unique_ptr<bus::KnetBus> started(const AgreementRunner::Parts& parts) {
    auto bus =
        bus::KnetBus::start({.self = parts.identity.self, .timing = parts.here.cluster.timing},
                            parts.keyring, pinged_quickly(peers_of(parts.here)));
    if (!bus) throw service::Failure(bus.error());
    return std::move(*bus);
}

agreement::Channel channel_of(bus::Kind kind) {
    switch (kind) {
        case bus::Kind::snapshot: return agreement::Channel::snapshot;
        case bus::Kind::request: return agreement::Channel::request;
        case bus::Kind::reply: return agreement::Channel::reply;
        case bus::Kind::ledger:
        case bus::Kind::probe:
        case bus::Kind::sight:
        case bus::Kind::guests: break;
    }
    return agreement::Channel::ledger;
}

bus::Kind kind_of(agreement::Channel channel) {
    switch (channel) {
        case agreement::Channel::ledger: return bus::Kind::ledger;
        case agreement::Channel::snapshot: return bus::Kind::snapshot;
        case agreement::Channel::request: return bus::Kind::request;
        case agreement::Channel::reply: break;
    }
    return bus::Kind::reply;
}

}  // namespace

agreement::Agreement open_agreement(const Identity& identity, const Timing& timing,
                                    std::vector<AgreedKey> keys, ledger::Restored restored) {
    agreement::Settings settings = settings_of(identity, timing);
    settings.keys_of_file = std::move(keys);
    auto agreement = agreement::Agreement::open(settings, std::move(restored), read_clocks().now);
    if (!agreement)
        throw service::Failure(agreement.error() +
                               ": install the version that this node ran before");
    return std::move(*agreement);
}

std::vector<bus::Peer> peers_of(const config::HostConfig& config) {
    const std::vector<MemberConfig>& members = config.cluster.members;
    const auto self = std::find_if(members.begin(), members.end(),
                                   [&](const MemberConfig& one) { return one.id == config.self; });
    std::vector<bus::Peer> peers;
    for (const MemberConfig& member : members) {
        if (member.id == config.self) continue;
        bus::Peer peer{.id = member.id, .lanes = {}};
        if (self != members.end())
            peer.ping_interval = bus::ping_interval_between(*self, member, members.size());
        for (const PathId path : member.paths) {
            const config::Endpoint* own = config.endpoint(config.self, path);
            const config::Endpoint* other = config.endpoint(member.id, path);
            const PathConfig& settings = config.cluster.paths[path.value];
            const bool carries = is_ip(settings.kind) && settings.admin == Switched::on;
            if (own != nullptr && other != nullptr && carries)
                peer.lanes.push_back({path, own->address.text, other->address.text});
        }
        if (!peer.lanes.empty()) peers.push_back(std::move(peer));
    }
    return peers;
}

AgreementRunner::AgreementRunner(Parts parts)
    : io_(parts.io),
      identity_(parts.identity),
      journal_(parts.journal),
      followers_(std::move(parts.followers)),
      secret_(parts.secret),
      agreement_(std::move(parts.agreement)),
      bus_(started(parts)),
      bus_ready_(parts.io, ::dup(bus_->fd())),
      timer_(parts.io),
      fencing_(parts.io, parts.fenced, parts.journal, agreement_.state(),
               [this](const agreement::FenceResult& reply) {
                   storage_.take(reply);
                   step(reply);
                   tell_fence();
                   storage_.step();
               }),
      probes_(parts.identity.self, drawn()),
      reports_(
          {parts.identity.self, parts.identity.incarnation, parts.identity.boot_tag},
          {.ask =
               [this](ClusterEntry::Body body) { return ask(std::move(body), own_request_time); },
           .handling = [this](RequestId request) { return agreement_.handling(request); }}),
      leased_(std::move(parts.leased)),
      storage_(parts.io, fencing_, parts.journal,
               {.self = parts.identity.self,
                .incarnation = parts.identity.incarnation,
                .seed = drawn(),
                .file = parts.fenced.parent_path() / "storage",
                .context = [this] { return storage_context(); },
                .ask =
                    [this](const fencing::LedgerRequest& request) {
                        ask(request.id, request.body, request.within);
                    },
                .alert = [this](const fencing::CutAlert& alert) { tell_cut(alert); }}) {
    know(parts.here);
    ledger_error_ = std::move(parts.write_error);
    // Answers come on the store's thread; the loop takes them from there.
    writer_ = std::make_unique<store::LedgerWriter>(
        std::move(parts.database), store::LedgerWriter::Options{},
        [this](const store::Answer& answer) {
            asio::post(io_, [this, answer] { take_answer(answer); });
        });
}

AgreementRunner::~AgreementRunner() = default;

void AgreementRunner::begin(const std::string& name) {
    name_ = name;
    quick_pings_until_ = read_clocks().now + quick_pings_time;
    judge_disk();
    // The replay of the log at the start may have met a later release's entry.
    if (const auto& release = agreement_.outdated()) carry(agreement::Outdated{*release});
    timer_.on_ring([this] { wake(); });
    wait_for_bus();
    probes_.follow(agreement_.state(), read_clocks().now);
    storage_.step();
    wake();
}

void AgreementRunner::follow(const config::HostConfig& config, const wire::Keyring& keyring) {
    if (const auto problem = bus_->set_keys(keyring)) journal_.log(Level::error, *problem);
    know(config);
    reach_bus_peers();
}

/// Those who are none of the peers any more keep their place behind them.
void AgreementRunner::know(const config::HostConfig& config) {
    std::vector<bus::Peer> peers = peers_of(config);
    const auto is_known = [&](const bus::Peer& peer) {
        return std::any_of(peers.begin(), peers.end(),
                           [&](const bus::Peer& known) { return known.id == peer.id; });
    };
    std::vector<bus::Peer> gone;
    std::copy_if(peers_.begin(), peers_.end(), std::back_inserter(gone),
                 [&](const bus::Peer& peer) { return !is_known(peer); });
    std::vector<MemberId> members;
    for (const bus::Peer& peer : peers) members.push_back(peer.id);
    bus_peers_.follow(std::move(members), read_clocks().now);
    peers.insert(peers.end(), gone.begin(), gone.end());
    peers_ = std::move(peers);
}

void AgreementRunner::reach_bus_peers() {
    std::erase_if(peers_, [&](const bus::Peer& peer) { return !bus_peers_.has(peer.id); });
    for (const std::string& problem :
         bus_->set_peers(quick_pings_until_ ? pinged_quickly(peers_) : peers_))
        journal_.log(Level::warning, problem);
}

void AgreementRunner::meet(MemberId stranger, const bus::Lane& lane) {
    if (!bus_peers_.meet(stranger, agreement_, read_clocks().now)) return;
    auto peer = std::find_if(peers_.begin(), peers_.end(),
                             [&](const bus::Peer& known) { return known.id == stranger; });
    if (peer == peers_.end()) {
        journal_.log(Level::notice,
                     fmt::format("member {} is unknown here and no leader is reachable: its "
                                 "heartbeats carry the cluster key, so the bus contacts it at {}",
                                 stranger.value, lane.remote));
        peer = peers_.insert(peers_.end(), bus::Peer{.id = stranger, .lanes = {}});
    }
    const bool is_known =
        std::any_of(peer->lanes.begin(), peer->lanes.end(),
                    [&](const bus::Lane& known) { return known.path == lane.path; });
    if (is_known) return;
    peer->lanes.push_back(lane);
    reach_bus_peers();
}

RequestId AgreementRunner::ask(ClusterEntry::Body body, Duration time) {
    const RequestId request(drawn());
    ask(request, std::move(body), time);
    return request;
}

/// Notes the request first, because its answer may come before ask() returns.
void AgreementRunner::ask_and_note(std::optional<RequestId>& open, ClusterEntry::Body body,
                                   Duration time) {
    open = RequestId(drawn());
    ask(*open, std::move(body), time);
}

void AgreementRunner::ask(RequestId request, ClusterEntry::Body body, Duration time) {
    if (const auto* guarded = std::get_if<VmGuarded>(&body);
        guarded != nullptr && guarded->running) {
        if (!may_adopt()) adoptions_.clear();
        adoptions_.push_back(request);
    }
    ClusterEntry entry{
        .request = request, .asked_by = identity_.self, .wall_seconds = wall_seconds()};
    entry.body = std::move(body);
    step(agreement::Ask{entry, read_clocks().now + time});
}

// ---- The loop -----------------------------------------------------------------------------------

void AgreementRunner::wait_for_bus() {
    bus_ready_.async_wait(asio::posix::descriptor_base::wait_read,
                          [this](boost::system::error_code error) {
                              if (error) return;
                              bus_->receive(*this);
                              wait_for_bus();
                          });
}

void AgreementRunner::wake() {
    bus_->receive(*this);
    step(agreement::Wake{wall_seconds()});
    const Instant now = read_clocks().now;
    const bool slows_pings = quick_pings_until_ && now >= *quick_pings_until_;
    if (slows_pings) quick_pings_until_.reset();
    if (bus_peers_.let_go(agreement_.ledger(), now) || slows_pings) reach_bus_peers();
    show_oneself();
    tell_fence();
    tell_version();
    run_probes();
}

void AgreementRunner::step(const agreement::Event& event) {
    agreement_.step(read_clocks().now, event, actions_);
    tell_core();
    carry_out();
    arm();
}

/// Before an acknowledgement leaves: from then on others may count on it.
void AgreementRunner::tell_core() {
    const LedgerTold told = agreement_.told();
    if (told == ledger_told_) return;
    ledger_told_ = told;
    followers_.ledger_told(told);
}

/// An action may lead to another step, which has actions of its own.
void AgreementRunner::carry_out() {
    agreement::Actions actions;
    actions.swap(actions_);
    for (agreement::Action& action : actions)
        std::visit([this](auto& asked) { carry(asked); }, action);
}

void AgreementRunner::arm() {
    timer_.set(std::min(agreement_.next_deadline(), probes_.next_deadline()));
}

void AgreementRunner::heard(const bus::Message& message) {
    if (message.kind == bus::Kind::probe) return;
    if (message.kind == bus::Kind::sight) return take_sight(message);
    if (message.kind == bus::Kind::guests) return take_vms(message);
    step(agreement::Heard{message.sender, channel_of(message.kind), message.body});
}

void AgreementRunner::said(const bus::LogLine& line) {
    if (line.severity == bus::Severity::info || line.severity == bus::Severity::debug) return;
    if (const auto text = bus_log_.pass(line.text, read_clocks().now))
        journal_.log(Level::warning, "bus: " + *text);
}

std::string AgreementRunner::trouble() const {
    if (std::string disk = disk_trouble(own_disk_.report()); !disk.empty()) return disk;
    return trouble_.empty() ? not_accepted_ : trouble_;
}

// ---- What comes of it ---------------------------------------------------------------------------

void AgreementRunner::carry(ledger::Persist& persist) {
    if (written_ == asked_) owed_since_ = read_clocks().now;
    asked_ = persist.number;
    if (writer_->submit(std::move(persist))) return;
    followers_.failed(
        "the ledger's disk has stalled for too long: fix the disk, then restart inquestd");
}

void AgreementRunner::carry(const agreement::SendMessage& message) {
    bus_->send(message.to, kind_of(message.channel), message.body);
}

void AgreementRunner::carry(const agreement::Applied& applied) {
    if (std::holds_alternative<NoChange>(applied.entry.body)) return storage_.step();
    if (!settles_request(applied.outcome)) return;
    // A definition takes up to a thousand parts, and only its sender waits for them.
    if (std::holds_alternative<DefinitionPart>(applied.entry.body))
        return reports_.press(agreement_.state());
    // An "on" follows every boot, and is no news.
    if (const auto* seen = std::get_if<PowerSeen>(&applied.entry.body); seen && seen->is_on)
        return followed();
    Transition told = transition(Transition::Kind::agreed);
    told.peer = name_of(applied.entry.asked_by);
    told.to = word(applied.outcome);
    told.facts = fmt::format("index={}", applied.index);
    if (const std::string facts = fence_facts(agreement_.state(), applied.entry);
        !facts.empty() && applied.outcome == EntryRefusal::none)
        told.facts += " " + facts;
    told.reason = applied.sentence;
    followers_.report(told);
    if (applied.outcome != EntryRefusal::none) return;
    storage_.take(applied);
    followed();
}

void AgreementRunner::carry(const agreement::StateReplaced&) { followed(); }
void AgreementRunner::carry(const agreement::KeysChanged&) { followed(); }

void AgreementRunner::followed() {
    probes_.follow(agreement_.state(), read_clocks().now);
    view_.follow(agreement_.state());
    vm_view_.follow(agreement_.state());
    peer_disks_.follow(agreement_.state());
    storage_.step();
    reports_.press(agreement_.state());
    followers_.followed(agreement_.state());
}

void AgreementRunner::carry(const agreement::Answered& answered) {
    using Stage = agreement::Handling::Stage;
    const EntryRefusal outcome = answered.handling.outcome;
    const bool done = answered.handling.stage == Stage::handled && outcome == EntryRefusal::none;
    if (answered.request == showing_) {
        showing_.reset();
        const bool used_before =
            outcome == EntryRefusal::joined_already && !agreement_.state().founded();
        if (used_before) {
            refused_invitation_ = outcome;
            trouble_ =
                "the token was used before, and this node has lost its state since: remove this "
                "node on a member, run `inquest reset-node` here, and invite it again";
            journal_.log(Level::error, trouble_);
        } else if (!done && outcome != EntryRefusal::none &&
                   outcome != EntryRefusal::joined_already) {
            refused_invitation_ = outcome;
            trouble_ = fmt::format(
                "the invitation was not accepted ({}): run `inquest invite` for this node again, "
                "and `inquest join` here with the new token",
                word(outcome));
            journal_.log(Level::error, trouble_);
        }
    }
    if (answered.request == telling_fence_) telling_fence_.reset();
    if (answered.request == counting_) {
        counting_.reset();
        wait_for_former_machine(outcome == EntryRefusal::other_machine);
        if (outcome == EntryRefusal::other_boot || outcome == EntryRefusal::old_incarnation) {
            trouble_ = fmt::format(
                "this boot is not accepted ({}): another machine runs as this node, or its state "
                "is an old copy: remove it, reset it and invite it again",
                word(outcome));
            journal_.log(Level::error, trouble_);
        }
    }
}

/// This node has moved to other hardware, and its guests may run on the old one still: the others
/// accept this boot when that one is proven off.
void AgreementRunner::wait_for_former_machine(bool waits) {
    if (!waits) return not_accepted_.clear();
    count_again_ = read_clocks().now + boot_told_again;
    if (!not_accepted_.empty()) return;
    not_accepted_ = fmt::format(
        "another machine ran as {0} before, and may still run its guarded VMs: the cluster accepts "
        "this one when that one is proven off: see `inquest explain {0}` on another node; if you "
        "have powered it off: `inquest confirm-off {0}` there",
        name_);
    journal_.log(Level::warning, not_accepted_);
}

void AgreementRunner::carry(const agreement::CoordinatorChanged& changed) {
    Transition told = transition(Transition::Kind::coordinator);
    const auto shown = [&](MemberId member) {
        return member == nobody ? std::string("none") : name_of(member);
    };
    told.peer = name_;
    told.from = shown(coordinator_);
    told.to = shown(changed.coordinator);
    told.facts = fmt::format("term={}", changed.term);
    coordinator_ = changed.coordinator;
    followers_.report(told);
}

void AgreementRunner::carry(const agreement::FenceRequest& order) {
    storage_.take(order);
    fencing_.ask(order);
}

void AgreementRunner::carry(const agreement::Dismissed&) {
    followers_.removed("a committed change has removed this node from the cluster");
}

void AgreementRunner::carry(const agreement::Diverged& diverged) {
    trouble_ = fmt::format(
        "the cluster state of {} differs from this node's at entry {}: one of the two has a faulty "
        "disk or program",
        name_of(diverged.member), diverged.index);
    journal_.log(Level::error, trouble_);
}

void AgreementRunner::carry(const agreement::Unreadable& unreadable) {
    followers_.failed(
        fmt::format("entry {} of the ledger is not understood: a later version of "
                    "inquestd wrote it: install that version here too",
                    unreadable.index));
}

/// Its guests run on, and its watchdog is fed, for as long as the others grant it a lease.
void AgreementRunner::carry(const agreement::Outdated& outdated) {
    trouble_ = fmt::format(
        "the cluster runs Inquest {} or later, and this node an older one: it takes no part until "
        "it is upgraded (its VMs keep running): install the release that the other nodes run, then "
        "`systemctl restart inquestd`",
        outdated.release);
    journal_.log(Level::error, trouble_);
}

agreement::Oneself AgreementRunner::oneself() const {
    return {.self = identity_.self,
            .incarnation = identity_.incarnation,
            .boot_tag = identity_.boot_tag,
            .invitation = secret_ ? std::optional(wire::digest(*secret_)) : std::nullopt,
            .watchdog = watchdog_,
            .guests = guests_,
            .durable = agreement_.is_durable(),
            .machine = MachineId(identity_.machine),
            .enforces_lease = enforces_lease_,
            .may_have_watchdog = may_have_watchdog_};
}

/// What this node owes to the others as soon as they can hear it: the secret of its invitation, and
/// which boot this is.
void AgreementRunner::show_oneself() {
    if (agreement_.coordinator() == nobody || !trouble_.empty()) return;
    const AgreedMember* self = agreement_.state().member(identity_.self);
    const bool joined = self != nullptr && self->standing == AgreedMember::Standing::joined;
    if (joined && secret_) {
        secret_.reset();
        followers_.joined();
    }
    std::optional<RequestId>& open = joined ? counting_ : showing_;
    if (open || (joined && read_clocks().now < count_again_)) return;
    if (auto owed = agreement::introduction(agreement_.state(), oneself()))
        ask_and_note(open, std::move(*owed), own_request_time);
}

/// What a device has answered, as long as the state does not show it; or the barrier that an order
/// waits for.
void AgreementRunner::tell_fence() {
    if (telling_fence_ || agreement_.coordinator() == nobody) return;
    if (auto owed = agreement_.owed_answer())
        ask_and_note(telling_fence_, std::move(*owed), own_request_time);
    else if (agreement_.needs_barrier())
        ask_and_note(telling_fence_, NoChange{}, confirmation_lasts);
}

std::string AgreementRunner::name_of(MemberId member) const {
    if (const AgreedMember* known = agreement_.state().member(member)) return known->name;
    if (const Tombstone* gone = agreement_.state().tombstone(member)) return gone->name;
    return fmt::format("member-{}", member.value);
}

Transition AgreementRunner::transition(Transition::Kind kind) const {
    return {.kind = kind, .when = read_clocks().now, .observer = name_, .peer = name_};
}

}  // namespace inquest::daemon
