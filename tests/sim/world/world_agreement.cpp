// Agreements at work. Each has an alarm of its own beside its node's: what the bus brings is read
// at once, and a node judges no sooner for it. This is
// heartbeat/daemon/membership/agreement_runner.cpp with the world's bus, disk and time.
#include "heartbeat/agreement/self_reports.hpp"
#include "tests/sim/world/world.hpp"

#include <utility>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

/// A clone asks this often whether the members accept it.
constexpr Duration boot_told_again = 5s;
/// How long a client waits.
constexpr Duration client_time = 10s;

/// Each moment of maintenance would call a fence for lost storage off, so clients begin none then.
bool may_fence_for_storage(const agreement::Agreement& agreement) {
    return std::ranges::any_of(agreement.vm_hosts(), [](const placement::Host& host) {
        return host.is_stranded ||
               (host.is_heard() && host.findings &&
                std::ranges::count(*host.findings, placement::Finding::Kind::storage_hung,
                                   &placement::Finding::kind) > 0);
    });
}

std::int64_t seconds_of(Duration realtime) {
    return std::chrono::duration_cast<std::chrono::seconds>(realtime).count();
}

/// A daemon announces its level only while that is above the cluster's. Without the announcement
/// the coordinator treats it as an older release, and the ledger keeps its level.
bool announces_level(const agreement::SendMessage& message) {
    if (message.channel != agreement::Channel::request) return false;
    const auto request = agreement::decode_request(message.body);
    return request && std::holds_alternative<agreement::LevelReport>(*request);
}

}  // namespace

std::optional<std::size_t> World::coordinator() const {
    std::optional<std::size_t> found;
    ledger::Term newest;
    for (std::size_t place = 0; place < hosts_.size(); ++place) {
        if (!hosts_[place].runs()) continue;
        const ledger::Ledger& ledger = hosts_[place].scribe().ledger();
        if (ledger.role() != ledger::Role::leader || ledger.term() <= newest) continue;
        newest = ledger.term();
        found = place;
    }
    return found;
}

void World::Eye::stepped(const ledger::Event& event, const ledger::Standing& before,
                         const ledger::Ledger& after, const ledger::Actions& actions) {
    const LedgerStep step{event, before, after, actions};
    for (Watcher* watcher : world->watchers_) watcher->stepped(*world, place, step);
}

// ---- What wakes an agreement --------------------------------------------------------------------

/// libknet takes nothing from whom it was not told of, nor what another key signs.
void World::deliver(std::size_t place, PathId path, Bus::Parcel parcel) {
    Host& host = hosts_[place];
    const Bus::Message& message = bus_.message(parcel);
    const bool reaches = host.runs() && host.has_carrier(path);
    if (!reaches || !bus_.is_news(parcel, host.run()) || message.to != host.self() ||
        !host.reaches(message.from) || !host.understands(message.key) ||
        !host.scribe().take(parcel))
        return bus_.done(parcel);
    attend(place);
}

/// Something waits for the agreement: at once, if its daemon is free.
void World::attend(std::size_t place) {
    const Host& host = hosts_[place];
    if (host.awake(now_) && !host.lags()) {
        wake_agreement(place);
    } else {
        arm_agreement(place);
    }
}

void World::wake_agreement(std::size_t place) {
    Host& host = hosts_[place];
    if (!host.runs()) return;
    if (now_ < host.paused_until()) return arm_agreement(place);
    const std::uint32_t run = host.run();
    const Disk& disk = host.scribe().disk();
    const bool fails = now_ < disk.fails_until();
    if (std::exchange(host.scribe().knows_disk_fails, fails) != fails) {
        using Space = agreement::DiskStatus::Space;
        step_agreement(place, agreement::DiskStatus{fails ? Space::failing : Space::enough});
        if (fails) put(Due::Kind::written, disk.fails_until(), place, disk.life());
    }
    for (const Bus::Parcel parcel : host.scribe().take_out()) {
        const Bus::Message& message = bus_.message(parcel);
        if (host.run() == run)
            step_agreement(place, agreement::Heard{message.from, message.channel, message.body});
        bus_.done(parcel);
    }
    if (host.run() != run) return;
    if (const auto persisted = host.scribe().persisted()) step_agreement(place, *persisted);
    if (host.run() != run) return;
    const Instant local = host.clock().since_boot(now_);
    if (local >= host.scribe().agreement().next_deadline()) {
        agreement::Wake wake{seconds_of(host.clock().realtime(now_))};
        if (!host.scribe().agreement().state().token_keys.empty())
            wake.spare_key = keys_.draw({}).key;
        step_agreement(place, wake);
        if (host.run() != run) return;
        for (Watcher* watcher : watchers_) watcher->agreement_woke(*this, place);
        host.let_go(now_);
        introduce(place);
        tell_fence(place);
    }
    arm_agreement(place);
}

/// An alarm that comes too early costs a look; one for each message would cost more.
void World::arm_agreement(std::size_t place) {
    Host& host = hosts_[place];
    if (!host.runs()) return;
    Scribe& scribe = host.scribe();
    const Moment due = host.agreement_due(now_);
    if (due >= scribe.armed_for) return;
    scribe.armed_for = due;
    put(Due::Kind::ledger, host.scheduled(due), place, ++scribe.alarm);
}

void World::look_at_disk(std::size_t place) {
    Scribe& scribe = hosts_[place].scribe();
    if (const auto next = scribe.disk().look(now_))
        put(Due::Kind::written, *next, place, scribe.disk().life());
    if (hosts_[place].runs() && (scribe.has_work() || scribe.knows_disk_fails)) attend(place);
}

// ---- Steps --------------------------------------------------------------------------------------

void World::step_agreement(std::size_t place, const agreement::Event& event) {
    Host& host = hosts_[place];
    const agreement::Agreement& agreement = host.scribe().agreement();
    const std::uint64_t before = agreement.state().index;
    const std::uint32_t run = host.run();
    agreement::Actions actions;
    host.scribe().step(host.clock().since_boot(now_), event, actions);
    ++counts_.ledger_steps;
    if (host.tell_core(now_, actions_)) {
        carry_out(place);
        // A timer that is set to the instant to which it is set already rings when it would have.
        if (host.wants_another_alarm()) arm(place);
    }
    const ledger::Ledger& ledger = agreement.ledger();
    note((ledger.log().last().value << 24) ^ (ledger.term().value << 8) ^ place);
    if (agreement.state().index != before) {
        note(agreement.state().hash);
        for (Watcher* watcher : watchers_) watcher->applied(*this, place);
    }
    for (const agreement::Action& action : actions) {
        if (host.run() != run) return;
        for (Watcher* watcher : watchers_) watcher->agreed(*this, place, action);
        std::visit([&](const auto& what) { carry_out(place, what); }, action);
    }
}

void World::carry_out(std::size_t place, const ledger::Persist& persist) {
    Disk& disk = hosts_[place].scribe().disk();
    if (const auto done = disk.write(now_, persist))
        put(Due::Kind::written, *done, place, disk.life());
}

void World::carry_out(std::size_t from, const agreement::SendMessage& message) {
    const Host& host = hosts_[from];
    const auto to = this->place(message.to);
    if (!to || *to == from || !host.reaches(message.to)) return;
    if (host.program() < supported_level && announces_level(message)) return;
    const Bus::Parcel parcel =
        bus_.pack({host.self(), message.to, message.channel, host.signing(), message.body});
    bus_.send(parcel);
    for (const PathId link : bus_.paths(from, *to)) {
        const PathId path = network_.route(from, *to, link);
        if (const auto most = network_.most_bytes(from, *to, path);
            most && bus_.size(parcel) > *most)
            continue;
        for (const Network::Passage& passage : network_.carry(from, *to, path, bus_random_)) {
            const bool damaged = passage.bytes == Network::Passage::Bytes::damaged;
            const Bus::Parcel copy = damaged ? bus_.damage() : parcel;
            bus_.send(copy);
            put(Due::Kind::parcel, now_ + passage.delay, *to, copy, path);
        }
    }
    bus_.done(parcel);
}

void World::carry_out(std::size_t place, const agreement::Applied& applied) {
    if (applied.outcome != EntryRefusal::none) return;
    if (hosts_[place].storage() != nullptr) hosts_[place].storage()->take(applied);
    if (const auto* invited = std::get_if<Invited>(&applied.entry.body))
        meet(invited->member.id, invited->member.name);
    update_from(place);
}

void World::carry_out(std::size_t place, const agreement::StateReplaced&) {
    meet(hosts_[place].scribe().agreement().state());
    update_from(place);
}

void World::carry_out(std::size_t place, const agreement::Answered& told) {
    Scribe& scribe = hosts_[place].scribe();
    if (scribe.introducing == told.request) scribe.introducing.reset();
    if (scribe.telling_fence == told.request) scribe.telling_fence.reset();
    if (told.status.outcome == EntryRefusal::other_machine)
        scribe.introduces_at = now_ + boot_told_again;
    for (Errand& errand : errands_) {
        const bool meant = errand.waits && errand.asked == place && errand.entry &&
                           errand.entry->request == told.request;
        if (meant) answered(errand, told.status);
    }
}

void World::carry_out(std::size_t place, const agreement::Dismissed&) {
    be_removed(place, "a committed change has removed this node from the cluster");
}

/// A daemon whose ledger makes no sense to it ends, and its supervisor tries again.
void World::carry_out(std::size_t place, const agreement::Unreadable&) {
    hosts_[place].end_daemon();
}

/// Its program stays, and says so.
void World::carry_out(std::size_t, const agreement::Outdated&) {}

/// What was agreed becomes what the node runs with.
void World::update_from(std::size_t place) {
    if (!hosts_[place].update_from(now_, actions_)) return;
    for (Watcher* watcher : watchers_) watcher->followed(*this, place);
    carry_out(place);
    arm(place);
}

void World::introduce(std::size_t place) {
    Host& host = hosts_[place];
    const agreement::Agreement& agreement = host.scribe().agreement();
    if (agreement.coordinator() == no_member_id || host.scribe().introducing) return;
    if (now_ < host.scribe().introduces_at) return;
    auto owed = agreement::next_self_report(agreement.state(), host.own_status());
    if (!owed) return;
    ClusterEntry entry{.request = RequestId(people_.next() >> 1 | 1)};
    entry.body = std::move(*owed);
    host.scribe().introducing = entry.request;
    ask(place, std::move(entry), own_request_time);
}

// ---- Clients ------------------------------------------------------------------------------------

void World::ask(std::size_t place, ClusterEntry entry, Duration within) {
    const Host& host = hosts_[place];
    entry.asked_by = host.self();
    entry.wall_seconds = seconds_of(host.clock().realtime(now_));
    for (Watcher* watcher : watchers_) watcher->asked(*this, place, entry);
    step_agreement(place, agreement::Ask{entry, host.clock().since_boot(now_) + within});
    arm_agreement(place);
}

/// At some member that runs; now and then the same at another at once.
void World::ask_for_something() {
    put(Due::Kind::command, now_ + clients_.pause());
    std::size_t place = clients_.pick(hosts_.size());
    const auto answers = [&](const Host& host) { return host.awake(now_) && host.is_member(); };
    const auto next = [&] {
        for (std::size_t i = 0; i < hosts_.size() && !answers(hosts_[place]); ++i)
            place = (place + 1) % hosts_.size();
        return answers(hosts_[place]);
    };
    if (!next()) return;
    const auto& leading = hosts_[coordinator().value_or(place)].scribe().agreement();
    auto entry =
        clients_.request(hosts_[place].scribe().agreement().state(), leading.reachability());
    clients_ask_ = entry.has_value();
    if (!entry) return;
    const MemberId member = std::get<MaintenanceSet>(entry->body).member;
    if (may_fence_for_storage(leading)) entry->body = MaintenanceSet{member, Maintenance::off};
    ask(place, *entry, client_time);
    const std::size_t first = place;
    if (!clients_.asks_twice()) return;
    place = (place + 1) % hosts_.size();
    if (next() && place != first) ask(place, *entry, client_time);
}

}  // namespace inquest::sim
