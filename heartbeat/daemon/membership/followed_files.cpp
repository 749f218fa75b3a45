#include "heartbeat/daemon/membership/followed_files.hpp"

#include "heartbeat/config/agreed.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/core/cluster/unguard_rules.hpp"
#include "heartbeat/core/settings/digest.hpp"
#include "heartbeat/daemon/membership/bootstrap.hpp"
#include "heartbeat/daemon/membership/recovering.hpp"
#include "heartbeat/files/own_file.hpp"
#include "heartbeat/guests/agreed_claims.hpp"
#include "heartbeat/wire/bus/agreed_keys.hpp"
#include "heartbeat/wire/bytes/binary_text.hpp"
#include "vmguard/domain/guarded_lists.hpp"

#include <boost/asio/post.hpp>

#include <utility>

namespace inquest::daemon {
namespace {

/// In this order the hook finds intact lists after a crash at any step.
std::optional<Error> write_lists(const std::filesystem::path& state, const std::string& vms,
                                 const std::string& disks) {
    const std::string before = files::read_private(state / "guarded.sums").value_or("");
    const std::string sums = domain::checksums_of(vms, disks);
    std::optional<Error> problem;
    const auto write = [&](const char* name, const std::string& text) {
        if (!problem) problem = files::write_own_file(state / name, text, files::Readers::owner);
    };
    if (!before.empty() && before != sums) write("guarded.sums", before + sums);
    write("guarded", vms);
    write("guarded-disks", disks);
    if (before != sums) write("guarded.sums", sums);
    return problem;
}

}  // namespace

FollowedFiles::FollowedFiles(std::filesystem::path etc, std::filesystem::path state,
                             std::function<void(std::string)> complain)
    : etc_(std::move(etc)), state_(std::move(state)), complain_(std::move(complain)) {}

FollowedFiles::~FollowedFiles() { thread_.join(); }

void FollowedFiles::write(const ClusterState& state, const std::vector<AgreedKey>& agreed) {
    boost::asio::post(
        thread_, [this, toml = config::render(state), keys = wire::keys_text(agreed)]() mutable {
            put(toml, std::move(keys));
        });
}

void FollowedFiles::list_guarded(const ClusterState& state, MemberId self) {
    Digest digest;
    // The hook also refuses an unguarded VM until this node has cleaned up its definition.
    std::vector<VmUuid> pending;
    for (const UnguardedVm& vm : state.vms.unguarded) {
        if (is_pending(vm, self)) pending.push_back(vm.uuid);
    }
    for (const VmUuid& uuid : pending) digest.add(uuid);
    for (const GuardedVm& vm : state.vms.list) {
        digest.add(vm.uuid);
        digest.add(vm.settings.definition.digest());
        for (const AgreedDisk& disk : vm.settings.disks) digest.add(disk.disk);
    }
    if (std::exchange(guarded_, digest.value()) == digest.value()) return;
    boost::asio::post(thread_, [this, vms = state.vms, pending, number = ++lists_asked_] {
        // A newer list waits behind this one.
        if (number != lists_asked_) return;
        std::string list;
        for (const GuardedVm& vm : vms.list) list += wire::uuid_text(vm.uuid) + "\n";
        for (const VmUuid& uuid : pending) list += wire::uuid_text(uuid) + "\n";
        if (const auto problem = write_lists(state_, list, to_text(guests::agreed_claims(vms))))
            complain_(problem->message);
    });
}

void FollowedFiles::note_level(const ClusterState& state) {
    if (std::exchange(level_, state.level) == state.level || state.level == 0) return;
    boost::asio::post(thread_, [this, text = std::string(first_version_of(state.level)) + "\n"] {
        if (const auto problem =
                files::write_own_file(state_ / "oldest-release", text, files::Readers::owner))
            complain_(problem->message);
    });
}

void FollowedFiles::end_bootstrap() {
    boost::asio::post(thread_, [this] { daemon::end_bootstrap(state_); });
}

void FollowedFiles::end_recovery() {
    boost::asio::post(thread_, [this] { daemon::end_recovery(state_); });
}

/// The keys go first: with the new cluster.toml and the old keys, a start would hear no peer.
void FollowedFiles::put(const std::string& cluster_toml, std::string keys) {
    auto problem = files::write_own_file(config::keys_path(etc_), keys, files::Readers::owner);
    wire::wipe(keys);
    if (!problem)
        problem =
            files::write_own_file(etc_ / "cluster.toml", cluster_toml, files::Readers::everybody);
    behind_ = problem.has_value();
    if (problem) complain_(problem->message);
}

}  // namespace inquest::daemon
