#include "heartbeat/daemon/membership/membership.hpp"

#include "heartbeat/config/agreed.hpp"
#include "heartbeat/config/digest.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/daemon/host/wall_time.hpp"
#include "heartbeat/daemon/membership/asked_changes.hpp"
#include "heartbeat/daemon/membership/lost_majority.hpp"
#include "heartbeat/daemon/membership/recovering.hpp"
#include "heartbeat/files/own_file.hpp"
#include "heartbeat/reboot_reason/wall.hpp"
#include "heartbeat/service/clocks.hpp"
#include "heartbeat/service/failure.hpp"
#include "heartbeat/wire/bus/agreed_keys.hpp"
#include "heartbeat/wire/bytes/binary_text.hpp"
#include "heartbeat/wire/bytes/digest.hpp"
#include "vmguard/domain/back_end.hpp"

#include <boost/asio/post.hpp>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <string_view>

namespace inquest::daemon {
namespace {

using namespace std::chrono_literals;

/// How long a request is carried on before it is given up; `inquest` asks for shorter or longer.
constexpr Duration request_time = 60s;
constexpr std::chrono::seconds token_life = 1h;

reboot_reason::Wall read_wall() { return reboot_reason::Wall(read_clock(CLOCK_REALTIME)); }

/// What the ledger knows to be agreed becomes the state; it was told to people long ago.
agreement::Agreement opened(const Identity& identity, const Timing& timing,
                            std::vector<AgreedKey> keys, ledger::Restored restored) {
    agreement::Agreement agreement =
        open_agreement(identity, timing, std::move(keys), std::move(restored));
    agreement::Actions past;
    agreement.step(read_clocks().now, ledger::Persisted{}, past);
    for (const agreement::Action& action : past) {
        if (const auto* unreadable = std::get_if<agreement::Unreadable>(&action))
            throw service::Failure(
                fmt::format("entry {} of the ledger is not understood: install the "
                            "version of inquestd that this node ran before",
                            unreadable->index));
    }
    return agreement;
}

/// The keys of the ledger first, then those of the file that it does not have: each may know of
/// more, since neither waits for the other's disk.
std::vector<AgreedKey> with_those_of_file(std::vector<AgreedKey> keys, std::string_view text) {
    for (const AgreedKey& written : wire::agreed_keys(text)) {
        const bool known = std::any_of(keys.begin(), keys.end(), [&](const AgreedKey& key) {
            return key.number == written.number || key.key == written.key;
        });
        if (!known) keys.push_back(written);
    }
    return keys;
}

HostFiles as_agreed(const ClusterState& state, const config::HostConfig& here,
                    const std::vector<AgreedKey>& keys) {
    HostFiles files{config::host_config(state, here),
                    wire::keyring_of(keys, wire::cluster_tag(state.name)),
                    {}};
    files.warnings = files.config.warnings;
    return files;
}

/// A text with keys in it; wiped when it goes out of use.
class KeysText {
 public:
    explicit KeysText(std::string& text) : text_(text) {}
    ~KeysText() { wire::wipe(text_); }
    KeysText(const KeysText&) = delete;
    KeysText& operator=(const KeysText&) = delete;

 private:
    std::string& text_;
};

/// An invited node that has heard nothing yet runs with what its token said.
bool is_member(const ClusterState& state, MemberId self) {
    return state.founded() && state.member(self) != nullptr;
}

/// A newcomer may have been sent a state that is older than its own invitation.
bool was_removed(const ClusterState& state, MemberId self) {
    return state.founded() && state.member(self) == nullptr && self <= state.newest_id;
}

void carry_out_recovery(const std::filesystem::path& state, const Identity& identity,
                        MembershipStart& found) {
    LedgerStart& start = found.start;
    auto recovered = recover(state, identity, found.files.config, std::move(*start.opened));
    if (!recovered) throw service::Failure(recovered.error());
    start.opened.emplace(std::move(recovered->opened));
    if (recovered->word.empty()) return;
    start.generation_began = recovered->began;
    start.word = recovered->word;
}

}  // namespace

MembershipStart gather(const Identity& identity, const std::filesystem::path& etc,
                       const std::filesystem::path& state, HostFiles files,
                       const std::filesystem::path& scratch) {
    auto keys = config::read_keys(etc);
    if (!keys) throw service::Failure(to_string(keys.error()));
    const KeysText wiped(*keys);
    auto start = scratch.empty() ? begin_membership(state, files.config, *keys, wall_seconds())
                                 : begin_from_copy(state, files.config, scratch);
    if (!start) throw service::Failure(start.error());
    MembershipStart found{std::move(*start), std::nullopt, std::move(files)};
    if (!found.start.opened) return found;

    if (scratch.empty()) carry_out_recovery(state, identity, found);
    found.agreement = opened(identity, found.files.config.cluster.timing, wire::agreed_keys(*keys),
                             std::move(found.start.opened->restored));
    const ClusterState& agreed = found.agreement->state();
    if (was_removed(agreed, identity.self)) {
        found.start.mode = LedgerStart::Mode::removed;
        found.start.word = "a committed change has removed this node from the cluster";
        found.agreement.reset();
    } else if (is_member(agreed, identity.self)) {
        // The keys of the file are those of the generation before.
        const auto keyring = found.start.generation_began
                                 ? agreed.keys
                                 : with_those_of_file(found.agreement->keys(), *keys);
        HostFiles followed = as_agreed(agreed, found.files.config, keyring);
        found.file_differs = config::digest(followed.config) != config::digest(found.files.config);
        found.files = std::move(followed);
    }
    return found;
}

Membership::Membership(Parts parts)
    : io_(parts.io),
      identity_(parts.identity),
      state_(parts.state),
      mode_(parts.start.mode),
      word_(parts.start.mode == LedgerStart::Mode::ledger ? "" : parts.start.word),
      journal_(parts.journal),
      callbacks_(std::move(parts.callbacks)),
      files_(parts.etc, parts.state,
             [this, &io = parts.io](std::string problem) {
                 boost::asio::post(io, [this, problem = std::move(problem)] {
                     journal_.log(Level::error, problem);
                 });
             }),
      file_differs_(parts.file_differs),
      recovery_(parts.start.mode == LedgerStart::Mode::ledger ? parts.start.word : ""),
      generation_began_(parts.start.generation_began) {
    if (!parts.agreement) return;
    runner_ = std::make_unique<AgreementRunner>(AgreementRunner::Parts{
        .io = parts.io,
        .identity = parts.identity,
        .here = parts.config,
        .keyring = parts.keyring,
        .agreement = std::move(*parts.agreement),
        .database = std::move(parts.start.opened->database),
        .write_error = parts.start.write_error,
        .secret = parts.start.secret,
        .fenced = parts.fenced,
        .journal = parts.journal,
        .followers = {.followed = [this](const ClusterState& state) { followed(state); },
                      .ledger_told = callbacks_.ledger_told,
                      .report = callbacks_.report,
                      .joined = [this] { files_.end_bootstrap(); },
                      .removed = [this](const std::string& word) { be_removed(word); },
                      .failed =
                          [this](const std::string& line) {
                              journal_.log(Level::error, line);
                              callbacks_.end();
                          },
                      .disk_news = [this] { callbacks_.agreed(); },
                      .disk_recovered = [this] { write_files_again(); }},
        .leased = std::move(parts.leased)});
    keys_ = runner_->agreement().keys();
}

void Membership::begin(const std::string& name) {
    name_ = name;
    since_ = read_clocks().now;
    if (runner_ != nullptr && !recovery_.empty()) tell_recovery();
    switch (mode_) {
        case LedgerStart::Mode::files_only: break;
        case LedgerStart::Mode::ledger: runner_->begin(name); break;
        case LedgerStart::Mode::ledger_lost: journal_.log(Level::error, word_); break;
        case LedgerStart::Mode::removed: be_removed(word_); break;
    }
}

/// A node that begins a generation alone is no quiet matter.
void Membership::tell_recovery() {
    journal_.log(Level::error, recovery_);
    callbacks_.report({.kind = Transition::Kind::agreed,
                       .when = since_,
                       .observer = name_,
                       .peer = name_,
                       .to = generation_began_ ? "accepted" : "given-up",
                       .reason = recovery_});
    if (!generation_began_) return;
    const agreement::Agreement& agreement = runner_->agreement();
    files_.write(agreement.state(), agreement.keys());
    files_.end_recovery();
    file_differs_ = false;
}

/// The files are written anew at every change of what they say, and only then.
void Membership::followed(const ClusterState& state) {
    callbacks_.agreed();
    if (!is_member(state, identity_.self)) return;
    if (runner_->agreement().is_caught_up()) files_.list_guarded(state, identity_.self);
    files_.note_level(state);
    const config::HostConfig& before = callbacks_.config();
    const std::vector<AgreedKey> keys = runner_->agreement().keys();
    HostFiles files = as_agreed(state, before, keys);
    const bool same_cluster = files.config.cluster == before.cluster &&
                              config::digest(files.config) == config::digest(before);
    const bool same_keys = keys_ == keys;
    keys_ = keys;
    if (same_cluster && same_keys) return;
    files_.write(state, keys);
    file_differs_ = false;
    runner_->follow(files.config, files.keyring);
    callbacks_.follow(std::move(files));
}

/// Their last writes may have failed with the disk.
void Membership::write_files_again() {
    const agreement::Agreement& agreement = runner_->agreement();
    if (!is_member(agreement.state(), identity_.self)) return;
    files_.forget_written();
    if (files_.behind()) files_.write(agreement.state(), agreement.keys());
    followed(agreement.state());
}

void Membership::be_removed(const std::string& word) {
    if (mode_ != LedgerStart::Mode::removed) mark_removed(state_, word);
    mode_ = LedgerStart::Mode::removed;
    word_ = word;
    journal_.log(Level::error,
                 word + ": it is no longer a member: run `inquest reset-node` to clear its state");
    // Its own bus and store may be what calls: they end when the loop comes round.
    callbacks_.fall_silent();
}

void Membership::move(const Proposals& proposals) {
    if (runner_ != nullptr && !removed()) runner_->move(proposals);
}

void Membership::follow(const Contacts& contacts) {
    if (runner_ != nullptr && !removed()) runner_->follow(contacts);
}

void Membership::show(const std::optional<Watchdog>& watchdog, RunningVms guests) {
    if (runner_ != nullptr && !removed()) runner_->show(watchdog, guests);
}

void Membership::show_enforcement(bool enforces_lease, bool may_have_watchdog) {
    if (runner_ != nullptr) runner_->show_enforcement(enforces_lease, may_have_watchdog);
}

bool Membership::is_news(const wire::PoisonPill& warning) const {
    return runner_ && warning.incarnation == identity_.incarnation &&
           warning.index > runner_->agreement().state().index;
}

std::optional<std::uint64_t> Membership::removed_at(MemberId member) const {
    if (runner_ == nullptr) return std::nullopt;
    const Tombstone* gone = runner_->agreement().state().tombstone(member);
    if (gone == nullptr) return std::nullopt;
    return gone->index;
}

void Membership::meet(MemberId stranger, PathId path, const std::string& address) {
    if (runner_ == nullptr || removed()) return;
    const config::HostConfig& here = callbacks_.config();
    const config::Endpoint* own = here.endpoint(here.self, path);
    if (own == nullptr || !is_ip(here.cluster.paths[path.value].kind)) return;
    runner_->meet(stranger, {path, own->address.text, address});
}

void Membership::dismissed(MemberId by, std::uint64_t index) {
    if (removed()) return;
    const std::vector<MemberConfig>& members = callbacks_.config().cluster.members;
    const auto known = std::find_if(members.begin(), members.end(),
                                    [by](const MemberConfig& member) { return member.id == by; });
    const std::string name = known == members.end() ? "another member" : known->name;
    be_removed(fmt::format("{} reports that the cluster has agreed to remove this node (entry {})",
                           name, index));
}

// ---- What is asked ------------------------------------------------------------------------------

LedgerContext Membership::context(const Node& node) const {
    return {.mode = mode_,
            .word = word_,
            .self = identity_.self,
            .name = name_,
            .runner = removed() ? nullptr : runner_.get(),
            .node = &node,
            .since = since_,
            .now = read_clocks().now,
            .file_differs = file_differs_};
}

Reply Membership::reply(const wire::Request& request, const Node& node) {
    const LedgerContext known = context(node);
    if (request.verb == wire::Verb::ledger) return ledger_reply(known);
    if (known.runner == nullptr) return no_ledger_reply(known);
    if (request.verb == wire::Verb::ask) return ask(request);
    if (request.verb == wire::Verb::handling) return handling_reply(known, request.request);
    if (request.verb == wire::Verb::token)
        return token_reply(known, request.node, *request.secret,
                           wall_seconds() + token_life.count());
    if (request.verb == wire::Verb::state_text) return state_text_reply(known);
    if (request.verb == wire::Verb::recover) return recover(*request.recovery, known);
    return backup_reply(known, reboot_reason::wall_phrase(read_wall()));
}

/// What is confirmed is carried out by the next start, which begins with what is on the disk and
/// nothing else; so this run ends at once, before it can vote or follow any more.
std::string Membership::recover(const wire::RecoveryOrder& order, const LedgerContext& known) {
    constexpr const char* what = "cannot start a new generation";
    const auto refused = [&](std::string why, std::string remedy) {
        return wire::to_text(
            wire::ErrorReply{{what, std::move(why), std::move(remedy)}, wire::Exit::failed});
    };
    if (const auto obstacle = obstacle_to(order, known))
        return refused(obstacle->why, obstacle->remedy);
    const ledger::Ledger& ledger = runner_->agreement().ledger();
    const ConfirmedRecovery confirmed{.generation = order.generation + 1,
                                      .term = ledger.term(),
                                      .vote = ledger.vote(),
                                      .last = ledger.log().last(),
                                      .incarnation = identity_.incarnation,
                                      .boot_tag = identity_.boot_tag,
                                      .wall_seconds = wall_seconds(),
                                      .person = order.person};
    if (const auto problem = files::write_own_file(recover_file(state_), recovery_text(confirmed),
                                                   files::Readers::owner))
        return refused(*problem, "wait, then run the command again");
    journal_.log(
        Level::error,
        fmt::format(
            "{} declared the quorum of generation {} lost: restarting to begin generation {}",
            order.person, order.generation, confirmed.generation));
    boost::asio::post(io_, [this] { callbacks_.end(); });
    return nlohmann::ordered_json{{"generation", confirmed.generation}}.dump();
}

static void describe_keeper(const VmUnguarded& unguarded, const ClusterState& state,
                            nlohmann::ordered_json& reply) {
    const std::string_view definition = state.vms.vm(unguarded.uuid)->settings.definition.text();
    if (const AgreedMember* keeper = state.member(unguarded.keeper))
        reply["keeper"] = keeper->name;
    else
        reply["leaves_copies"] = domain::back_end_of(definition).defines_on_each_node;
}

/// Only of one who is a member by its own ledger: whoever has none yet knows nothing to change.
std::string Membership::ask(const wire::Request& request) {
    const ClusterState& state = runner_->agreement().state();
    const AgreedMember* self = state.member(identity_.self);
    if (self == nullptr || self->standing != AgreedMember::Standing::joined)
        return wire::to_text(wire::ErrorReply{
            {"cannot submit the change", "this node has not joined its cluster yet",
             "run it on a member; `inquest join` here shows what is missing"},
            wire::Exit::failed});
    const auto* guarded = std::get_if<wire::VmGuardChange>(&*request.change);
    const AskedHere here{
        {identity_.self, identity_.incarnation, identity_.boot_tag},
        guarded == nullptr || guarded->keeps_definition ? nullptr : callbacks_.domain(guarded->vm)};
    // What runs would be its own from that moment, and nothing of its own runs before that.
    if (here.found != nullptr && here.found->running && runner_->awaits_storage())
        return wire::to_text(
            wire::ErrorReply{{guarded->vm + " is not guarded",
                              "it is running, and this node's storage may still be cut off",
                              "see `inquest doctor` for the cause, or shut the VM down first"},
                             wire::Exit::failed});
    auto sentence = sentence_of(*request.change, state, here);
    if (!sentence) return wire::to_text(wire::ErrorReply{sentence.error(), wire::Exit::failed});
    if (auto* lifted = std::get_if<HoldLifted>(&sentence->body);
        lifted != nullptr && state.level >= 1)
        lifted->last_fence_age = Duration::zero();  // a person does not wait for any stopwatch
    nlohmann::ordered_json reply;
    if (const auto* invited = std::get_if<Invited>(&sentence->body))
        reply["id"] = invited->member.id.value;
    if (const auto* anew = std::get_if<InvitedAnew>(&sentence->body)) {
        reply["id"] = anew->member.value;
        reply["anew"] = true;
    }
    if (const auto* unguarded = std::get_if<VmUnguarded>(&sentence->body))
        describe_keeper(*unguarded, state, reply);
    if (sentence->secret) reply["secret"] = wire::hex(*sentence->secret);
    if (sentence->more) reply["more"] = true;
    const Duration time = request.within.value_or(request_time);
    reply["request"] = wire::to_text(runner_->ask(std::move(sentence->body), time));
    return reply.dump();
}

}  // namespace inquest::daemon
