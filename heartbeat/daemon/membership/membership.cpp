#include "heartbeat/daemon/membership/membership.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/config/digest.hpp"
#include "heartbeat/daemon/membership/startup.hpp"
#include "heartbeat/guests/unguarded_runs.hpp"

#include <boost/asio/post.hpp>
#include <fmt/format.h>

#include <algorithm>

namespace inquest::daemon {

constexpr Duration write_retry_interval = std::chrono::seconds(5);

Membership::Membership(Parts parts)
    : identity_(parts.identity),
      state_(parts.state),
      mode_(parts.start.mode),
      reason_(parts.start.mode == LedgerStart::Mode::ledger ? "" : parts.start.word),
      journal_(parts.journal),
      callbacks_(std::move(parts.callbacks)),
      retry_timer_(parts.io),
      files_(parts.etc, parts.state, parts.run,
             [this, &io = parts.io](std::string problem) {
                 boost::asio::post(
                     io, [this, problem = std::move(problem)] { report_file_problem(problem); });
             }),
      requests_(identity_, state_, journal_, callbacks_.domain,
                [this, &io = parts.io] { boost::asio::post(io, callbacks_.fail); }),
      file_differs_(parts.file_differs),
      recovery_(parts.start.mode == LedgerStart::Mode::ledger ? parts.start.word : ""),
      generation_began_(parts.start.generation_began) {
    if (!parts.agreement) return;
    retry_timer_.on_expiry([this] { retry_failed_writes(); });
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
        .callbacks = {.on_state = [this](const ClusterState& state,
                                         StateChange change) { follow_state(state, change); },
                      .on_caught_up = [this] { verify_files(); },
                      .on_ledger_update = callbacks_.on_ledger_update,
                      .report = callbacks_.report,
                      .on_joined = [this] { files_.end_bootstrap(); },
                      .on_removed = [this](const std::string& why) { become_removed(why); },
                      .on_fatal_error =
                          [this](const std::string& line) {
                              journal_.log(Level::error, line);
                              callbacks_.fail();
                          },
                      .on_disk_report = callbacks_.update_guard,
                      .on_disk_recovered = [this] { write_files_again(); }},
        .has_lease = std::move(parts.has_lease)});
    keys_ = runner_->agreement().keys();
    const ClusterState& state = runner_->agreement().state();
    const bool is_followed =
        is_member(state, identity_.self) && !generation_began_ && !parts.start.was_begun;
    files_.expect(is_followed ? &state : nullptr, keys_);
}

void Membership::begin(const std::string& name) {
    name_ = name;
    since_ = read_clocks().now;
    if (runner_ != nullptr && !recovery_.empty()) report_recovery();
    switch (mode_) {
        case LedgerStart::Mode::files_only: break;
        case LedgerStart::Mode::ledger: runner_->begin(name); break;
        case LedgerStart::Mode::ledger_lost: journal_.log(Level::error, reason_); break;
        case LedgerStart::Mode::removed: become_removed(reason_); break;
    }
}

/// A node that starts a generation alone logs that as an error, so that it is noticed.
void Membership::report_recovery() {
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

/// Rewrites the files, and reconfigures the daemon, only if their contents change.
void Membership::follow_state(const ClusterState& state, StateChange change) {
    if (change == StateChange::vm_start)
        callbacks_.update_guard_soon();
    else
        callbacks_.update_guard();
    if (!is_member(state, identity_.self)) return;
    if (runner_->agreement().is_caught_up()) list_guarded(state);
    files_.note_level(state);
    const config::HostConfig& before = callbacks_.config();
    const std::vector<AgreedKey> keys = runner_->agreement().keys();
    HostFiles files = committed_files(state, before, keys);
    const bool same_cluster = files.config.cluster == before.cluster &&
                              config::digest(files.config) == config::digest(before);
    const bool same_keys = keys_ == keys;
    keys_ = keys;
    if (same_cluster && same_keys) return;
    files_.write(state, keys);
    file_differs_ = false;
    runner_->reconfigure(files.config, files.keyring);
    callbacks_.reconfigure(std::move(files));
}

/// In a quiet cluster no entry follows a restart, so follow_state() would not run.
void Membership::verify_files() {
    const agreement::Agreement& agreement = runner_->agreement();
    if (!is_member(agreement.state(), identity_.self)) return;
    list_guarded(agreement.state());
    files_.verify(agreement.state(), agreement.keys());
}

void Membership::list_guarded(const ClusterState& state) {
    const bool is_current =
        guests::knows_boot(state, {identity_.self, identity_.incarnation, identity_.boot_tag});
    files_.list_guarded(state, identity_.self,
                        is_current ? FollowedFiles::Hold::ends : FollowedFiles::Hold::stays);
}

/// Their last writes may have failed with the disk.
void Membership::write_files_again() {
    const agreement::Agreement& agreement = runner_->agreement();
    if (!is_member(agreement.state(), identity_.self)) return;
    files_.forget_written();
    if (files_.behind()) files_.write(agreement.state(), agreement.keys());
    follow_state(agreement.state());
}

void Membership::report_file_problem(const std::string& problem) {
    if (file_problems_.empty()) retry_timer_.set(read_clocks().now + write_retry_interval);
    if (file_problems_.insert(problem).second) journal_.log(Level::error, problem);
}

/// A write also fails on a healthy state disk: without descriptors, or with a full /etc.
void Membership::retry_failed_writes() {
    if (!files_.take_failure() || removed()) {
        files_.end_failure();
        return file_problems_.clear();
    }
    write_files_again();
    if (runner_->agreement().is_caught_up()) verify_files();
    retry_timer_.set(read_clocks().now + write_retry_interval);
}

void Membership::become_removed(const std::string& why) {
    if (mode_ != LedgerStart::Mode::removed) mark_removed(state_, why);
    mode_ = LedgerStart::Mode::removed;
    reason_ = why;
    journal_.log(Level::error,
                 why + ": it is no longer a member: run `inquest reset-node` to clear its state");
    // The runner stays alive: its bus or its store may be the caller.
    callbacks_.stop_heartbeats();
}

void Membership::submit(const Proposals& proposals) {
    if (runner_ != nullptr && !removed()) runner_->take(proposals);
}

void Membership::update_from(const Reachability& reachability) {
    if (runner_ != nullptr && !removed()) runner_->update_from(reachability);
}

void Membership::set_self_fencing(const std::optional<Watchdog>& watchdog, RunningVms guests) {
    if (runner_ != nullptr && !removed()) runner_->set_self_fencing(watchdog, guests);
}

void Membership::set_enforcement(bool enforces_lease, bool may_have_watchdog) {
    if (runner_ != nullptr) runner_->set_enforcement(enforces_lease, may_have_watchdog);
}

const AgreedMember* Membership::own_member() const {
    return runner_ == nullptr ? nullptr : runner_->agreement().state().member(identity_.self);
}

bool Membership::is_ahead_of_ledger(const wire::PoisonPill& pill) const {
    return runner_ && pill.incarnation == identity_.incarnation &&
           pill.index > runner_->agreement().state().index;
}

std::optional<std::uint64_t> Membership::removed_at(MemberId member) const {
    if (runner_ == nullptr) return std::nullopt;
    const Tombstone* gone = runner_->agreement().state().tombstone(member);
    if (gone == nullptr) return std::nullopt;
    return gone->index;
}

void Membership::add_unknown_peer(MemberId sender, PathId path, const std::string& address) {
    if (runner_ == nullptr || removed()) return;
    const config::HostConfig& here = callbacks_.config();
    const config::Endpoint* own = here.endpoint(here.self, path);
    if (own == nullptr || !is_ip(here.cluster.paths[path.value].kind)) return;
    runner_->add_unknown_peer(sender, {path, own->address.text, address});
}

void Membership::take_removal_notice(MemberId by, std::uint64_t index) {
    if (removed()) return;
    const std::vector<MemberConfig>& members = callbacks_.config().cluster.members;
    const auto known = std::find_if(members.begin(), members.end(),
                                    [by](const MemberConfig& member) { return member.id == by; });
    const std::string name = known == members.end() ? "another member" : known->name;
    become_removed(fmt::format(
        "{} reports that the cluster has agreed to remove this node (entry {})", name, index));
}

Reply Membership::reply(const wire::Request& request, const Node& node) {
    return requests_.reply(request, context(node), runner_.get());
}

LedgerContext Membership::context(const Node& node) const {
    return {.mode = mode_,
            .word = reason_,
            .self = identity_.self,
            .name = name_,
            .runner = removed() ? nullptr : runner_.get(),
            .node = &node,
            .since = since_,
            .now = read_clocks().now,
            .file_differs = file_differs_};
}

}  // namespace inquest::daemon
