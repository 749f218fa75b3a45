#include "tests/sim/world/world.hpp"

#include "tests/sim/world/founding.hpp"
#include "tests/sim/world/guard.hpp"
#include "tests/sim/world/vms.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

/// At first all machines come up within this.
constexpr Duration dawn_spread = 50ms;

/// What the bus and its clients do is drawn by itself, so that beats do not change with it.
constexpr std::uint64_t bus_salt = 0x6275732e62757321;
constexpr std::uint64_t clients_salt = 0x636c69656e747321;
constexpr std::uint64_t people_salt = 0x70656f706c652121;
constexpr std::uint64_t keys_salt = 0x6b65797321212121;

std::uint64_t mixed(std::uint64_t value) { return Random(value).next(); }

std::uint64_t mixed(std::string_view text) {
    std::uint64_t result = text.size();
    for (const char letter : text) result = mixed(result ^ static_cast<unsigned char>(letter));
    return result;
}

}  // namespace

World::World(Setup setup, std::vector<Watcher*> watchers)
    : setup_(std::move(setup)),
      watchers_(std::move(watchers)),
      random_(mixed(setup_.seed)),
      keys_(setup_.cluster.name, mixed(setup_.seed ^ keys_salt)),
      post_(keys_, setup_.authentication),
      network_(setup_.cluster, random_.next(), setup_.bond),
      bus_(setup_.cluster),
      bus_random_(mixed(setup_.seed ^ bus_salt)),
      probe_random_(mixed(~setup_.seed)),
      people_(mixed(setup_.seed ^ people_salt)),
      clients_(mixed(setup_.seed ^ clients_salt)),
      eyes_(setup_.cluster.members.size()),
      strangers_answered_(setup_.cluster.members.size(), dawn),
      stays_off_(setup_.cluster.members.size(), false) {
    // Otherwise a rare busy step doubles the buffer, which a soak run takes for a leak.
    constexpr std::size_t actions_of_a_busy_step = 64;
    actions_.reserve(actions_of_a_busy_step);
    begin_hosts();
    for (Host& host : hosts_) {
        if (Guard* guard = host.guard()) guard->hypervisor().notes = disk_notes_;
    }
    if (setup_.ceph) begin_ceph();
    if (setup_.with_clients) put(Due::Kind::command, dawn + clients_.pause());
}

void World::begin_hosts() {
    const AgreedKey key = keys_.draw({});
    Nodes absent = setup_.outside;
    absent.insert(absent.end(), setup_.absent.begin(), setup_.absent.end());
    founded_ = founding(
        setup_.cluster, setup_.outside, key,
        founded_vms(vms(), setup_.cluster, absent, setup_.ceph ? ceph_storage : san_storage));
    founded_.level = setup_.level;
    for (GuardedVm& vm : founded_.vms.list) {
        if (setup_.level >= 5)
            vm.settings.evidence = agreed_evidence(images_of(vm.settings.definition.text()));
    }
    const ClusterState& state = founded_;
    const Papers papers{.cluster = configuration(state), .keys = {key}, .keys_index = state.index};
    hosts_.reserve(eyes_.size());
    for (std::size_t place = 0; place < eyes_.size(); ++place) {
        eyes_[place].world = this;
        eyes_[place].place = place;
        Host::Parts parts{
            .paths = setup_.cluster.paths.size(),
            .seed = random_.next(),
            .papers = {},
            .ledger = {},
            .keys = &keys_,
            .post = &post_,
            .bus = &bus_,
            .onlooker = &eyes_[place],
            .has_guard = setup_.guests > 0 && setup_.cluster.members[place].role != Role::witness,
            .machine = MachineId(place + 1),
            .first_boot_tag = vms() > 0 ? first_boot_tag(place) : 0,
            .ask = [this, place](
                       ClusterEntry::Body body) { return ask_for_guard(place, std::move(body)); },
            .program = setup_.level};
        if (const MemberId id = setup_.cluster.members[place].id; state.member(id) != nullptr) {
            parts.papers = papers;
            parts.papers.self = id;
            parts.ledger = beginning(state);
            members_.emplace_back(id, place);
        }
        hosts_.push_back(Host(std::move(parts)));
    }
}

// ---- The loop -----------------------------------------------------------------------------------

void World::plan(const Events& events) {
    events_ = &events;
    for (const Event& event : events) {
        if (event.verb != Verb::maintenance) continue;
        for (const std::size_t place : event.nodes)
            if (place != whoever_leads) clients_.leave_alone(setup_.cluster.members[place].name);
    }
    for (std::size_t i = 0; i < events.size(); ++i) {
        put(Due::Kind::event, dawn + events[i].when, 0, static_cast<std::uint32_t>(i));
    }
}

void World::power_on_all() {
    for (std::size_t place = 0; place < hosts_.size(); ++place) {
        put(Due::Kind::restart, now_ + random_.below(dawn_spread), place, hosts_[place].run());
    }
}

void World::run(Moment until) {
    while (!queue_.empty() && queue_.next().moment <= until) {
        sample_until(queue_.next().moment);
        const Due due = queue_.take();
        now_ = due.moment;
        ++counts_.steps;
        take(due);
    }
    sample_until(until);
    now_ = std::max(now_, until);
}

void World::sample_until(Moment until) {
    for (; next_sample_ <= until; next_sample_ += sample_interval) {
        now_ = next_sample_;
        for (Watcher* watcher : watchers_) watcher->sampled(*this);
    }
}

void World::put(Due::Kind kind, Moment moment, std::size_t host, std::uint32_t what, PathId path) {
    queue_.put({moment, 0, what, static_cast<std::uint8_t>(host), path.value, kind});
}

void World::take(const Due& due) {
    switch (due.kind) {
        case Due::Kind::event: apply((*events_)[due.what]); break;
        case Due::Kind::arrival:
            ++counts_.datagrams;
            hosts_[due.host].receive(now_, PathId(due.path), due.what);
            break;
        case Due::Kind::wake:
            if (due.what == hosts_[due.host].alarm()) wake(due.host);
            break;
        case Due::Kind::links:
            // A change of a link wakes the daemon at once; the core then says when to wake next.
            if (!hosts_[due.host].awake(now_)) break;
            hosts_[due.host].read_links(now_, actions_);
            carry_out(due.host);
            arm(due.host);
            break;
        case Due::Kind::leg:
            carry_out(Event{.when = now_ - dawn,
                            .verb = Verb::active_leg,
                            .nodes = {due.host},
                            .paths = {PathId(due.path)}});
            break;
        case Due::Kind::supervisor:
            if (due.what == hosts_[due.host].run()) keep(due.host);
            break;
        case Due::Kind::watchdog: look_at_watchdog(due.host); break;
        case Due::Kind::guard: turn_guard(due.host); break;
        case Due::Kind::former: turn_former(due.what); break;
        case Due::Kind::boot:
            if (due.what == hosts_[due.host].run() && !stays_off_[due.host])
                befall(due.host, Verb::start);
            break;
        case Due::Kind::restart:
            if (due.what == hosts_[due.host].run()) start(due.host);
            break;
        case Due::Kind::parcel: deliver(due.host, PathId(due.path), due.what); break;
        case Due::Kind::ledger:
            if (due.what != hosts_[due.host].scribe().alarm) break;
            hosts_[due.host].scribe().armed_for = end_of_time;
            wake_agreement(due.host);
            break;
        case Due::Kind::written:
            if (due.what == hosts_[due.host].scribe().disk().life()) look_at_disk(due.host);
            break;
        case Due::Kind::platform: step_platform(); break;
        case Due::Kind::command: ask_for_something(); break;
        case Due::Kind::errands:
            errands_due_ = false;
            look_after_errands();
            break;
        case Due::Kind::fence: switch_off_by_fence(due.what); break;
        case Due::Kind::fence_answer: record_fence_result(due.what); break;
        case Due::Kind::power_answer: answer_power(due.what); break;
        case Due::Kind::storage: do_storage_work(due.what); break;
        case Due::Kind::storage_answer: answer_storage(due.what); break;
        case Due::Kind::stopping:
            if (due.what == hosts_[due.host].boot_tag()) go_on_stopping(due.host);
            break;
        case Due::Kind::stopped:
            if (due.what == hosts_[due.host].boot_tag()) finish_shutdown(due.host);
            break;
        case Due::Kind::farewell:
            if (due.what == hosts_[due.host].self().value && hosts_[due.host].awake(now_))
                be_removed(due.host, "another member says that this node has been removed");
            break;
    }
}

void World::note(std::uint64_t value) {
    counts_.digest =
        mixed(counts_.digest ^ value ^ static_cast<std::uint64_t>(now_.time_since_epoch().count()));
}

// ---- Who is who ---------------------------------------------------------------------------------

std::optional<std::size_t> World::place(MemberId member) const {
    const auto found = std::find_if(members_.begin(), members_.end(),
                                    [&](const auto& known) { return known.first == member; });
    if (found == members_.end()) return std::nullopt;
    return found->second;
}

std::optional<Verdict> World::verdict(std::size_t host, std::size_t of) const {
    const Node& node = hosts_[host].node();
    const auto place = node.roster().index_of(std::string_view(setup_.cluster.members[of].name));
    return place ? std::optional(node.verdict(*place)) : std::nullopt;
}

std::optional<Verdict> World::shown_verdict(std::size_t host, std::size_t of) const {
    const Node& node = hosts_[host].node();
    const auto place = node.roster().index_of(std::string_view(setup_.cluster.members[of].name));
    return place ? std::optional(node.shown_verdict(*place)) : std::nullopt;
}

bool World::in_touch(std::size_t a, std::size_t b) const {
    const auto hears = [](const Host& listener, const Host& speaker) {
        return speaker.told().may_send_beats && listener.knows(speaker.self()) &&
               listener.understands(speaker.signing());
    };
    const Host& one = hosts_[a];
    const Host& other = hosts_[b];
    return one.is_member() && other.is_member() && hears(one, other) && hears(other, one);
}

// ---- Hosts at work ------------------------------------------------------------------------------

void World::wake(std::size_t place) {
    Host& host = hosts_[place];
    if (!host.is_member()) return;
    if (now_ < host.paused_until()) return arm(place);
    look_at_shared_disks(place);
    look_at_memories(place);
    host.wake(
        now_,
        [&](const BeatHeard& event, Moment arrived) {
            answer_stranger(place, event.beat, event.path);
            note((event.beat.sequence.value << 16) ^ (event.beat.sender.value << 8) ^ place);
            for (Watcher* watcher : watchers_) watcher->heard(*this, place, event, arrived);
        },
        [&](const Beat& beat, PathId path) { answer_stranger(place, beat, path); }, actions_);
    carry_out(place);
    if (host.is_member() &&
        host.node().reachability() != host.scribe().agreement().reachability()) {
        step_agreement(place, host.node().reachability());
        arm_agreement(place);
    }
    if (host.is_member()) tell_of_vms(place);
    if (host.is_member()) step_storage(place);
    if (host.is_member()) run_probes(place);
    if (!host.is_member()) return;
    probe_sizes(place);
    mend_bond(place);
    steer_detours(place);
    for (Watcher* watcher : watchers_) watcher->woke(*this, place);
    if (now_ >= host.leaves_at())
        host.end_daemon(Scribe::Ending::in_peace);
    else
        arm(place);
}

/// Who is condemned reads so there, from whoever can write what it reads.
void World::look_at_shared_disks(std::size_t place) {
    Host& host = hosts_[place];
    for (std::size_t i = 0; i < setup_.cluster.paths.size(); ++i) {
        const PathId path(static_cast<std::uint8_t>(i));
        if (setup_.cluster.paths[i].kind != PathKind::disk) continue;
        if (!network_.passes(place, place, path)) continue;
        poison_pills_.write(place, host.run(), path, host.told());
        for (const PoisonPill& word : poison_pills_.all()) {
            const bool reads = word.disk == path && network_.passes(word.writer, place, path);
            if (reads && word.condemned == host.self())
                host.be_warned(now_, word.incarnation, word.index, actions_);
        }
    }
}

/// Over RDMA a card answers for a machine whose software stands still.
void World::look_at_memories(std::size_t place) {
    for (std::size_t i = 0; i < setup_.cluster.paths.size(); ++i) {
        const PathId path(static_cast<std::uint8_t>(i));
        if (setup_.cluster.paths[i].kind != PathKind::rdma) continue;
        for (std::size_t other = 0; other < hosts_.size(); ++other) {
            const auto pulse = hosts_[other].pulse();
            const bool answers = other != place && pulse && network_.passes(place, other, path) &&
                                 network_.passes(other, place, path);
            if (answers)
                hosts_[place].see_pulse(now_, hosts_[other].self(), path, *pulse, actions_);
        }
    }
}

void World::arm(std::size_t place) {
    Host& host = hosts_[place];
    if (!host.is_member()) return;
    const Moment fires = host.set_alarm(now_);
    if (fires != end_of_time) put(Due::Kind::wake, fires, place, host.alarm());
}

void World::carry_out(std::size_t from) {
    Actions actions;
    actions.swap(actions_);
    std::optional<Proposals> proposals;
    for (const Action& action : actions) {
        if (std::holds_alternative<FeedWatchdog>(action)) {
            hosts_[from].feed_watchdog(now_);
            watch(from);
        } else if (const auto* sending = std::get_if<SendBeat>(&action)) {
            const Post::Letter letter = post_.write(sending->beat, hosts_[from].signing());
            post_.send(letter);
            for (const MemberId member : hosts_[from].audience(now_)) {
                const auto to = place(member);
                if (to && *to != from) send(from, *to, sending->beat.path, letter);
            }
            post_.done(letter);
        } else if (const auto* relaying = std::get_if<RelayBeat>(&action)) {
            const Post::Letter letter = post_.write(relaying->beat, hosts_[from].signing());
            post_.send(letter);
            if (const auto to = place(relaying->to)) send(from, *to, relaying->path, letter);
            post_.done(letter);
        } else if (const auto* told = std::get_if<Transition>(&action)) {
            note(mixed(log_line(*told)) ^ from);
            for (Watcher* watcher : watchers_) watcher->told(*this, from, *told);
        } else if (const auto* moved = std::get_if<Proposals>(&action)) {
            proposals = *moved;
        }
    }
    actions.clear();
    actions_.swap(actions);
    if (!proposals) return;
    step_agreement(from, *proposals);
    arm_agreement(from);
}

void World::send(std::size_t from, std::size_t to, PathId path, Post::Letter letter) {
    if (network_.holds(from, to, path)) return hold({from, to, path, letter});
    if (const auto most = network_.most_bytes(from, to, path); most && post_.size(letter) > *most)
        return;
    for (const Network::Passage& passage : network_.carry(from, to, path)) {
        const bool damaged = passage.bytes == Network::Passage::Bytes::damaged;
        const Post::Letter sent = damaged ? post_.damage(letter, random_) : letter;
        post_.send(sent);
        put(Due::Kind::arrival, now_ + passage.delay, to, sent, path);
    }
}

}  // namespace inquest::sim
