#include "heartbeat/daemon/membership/followed_files.hpp"

#include "heartbeat/base/files/kept_copy.hpp"
#include "heartbeat/base/files/own_file.hpp"
#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "heartbeat/config/agreed.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/core/cluster/unguard_rules.hpp"
#include "heartbeat/core/settings/digest.hpp"
#include "heartbeat/daemon/membership/bootstrap.hpp"
#include "heartbeat/daemon/membership/recovering.hpp"
#include "heartbeat/guests/agreed_claims.hpp"
#include "heartbeat/wire/bus/agreed_keys.hpp"
#include "heartbeat/wire/bytes/binary_text.hpp"
#include "vmguard/domain/guarded_lists.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <span>
#include <utility>

namespace inquest::daemon {
namespace {

/// Empty if it cannot be read.
std::string followed_text(const std::filesystem::path& file) {
    constexpr std::uintmax_t bytes_max = 1024 * 1024;
    std::error_code ignored;
    return files::read_start(file, std::min(std::filesystem::file_size(file, ignored), bytes_max))
        .value_or("");
}

wire::Seal seal_and_wipe(std::string text) {
    const wire::Seal seal = wire::seal_of(std::as_bytes(std::span(text)));
    wire::wipe(text);
    return seal;
}

/// Returns a line for the log if the lists are damaged. They are replaced even if they cannot be
/// kept, because the hook must know every guarded VM.
std::optional<std::string> keep_damaged_lists(const std::filesystem::path& state) {
    const auto read = [&](const char* name) -> std::optional<std::string> {
        constexpr std::size_t bytes_max = 64 * 1024 * 1024;
        const auto text = files::read_own_file(state / name, bytes_max);
        return text ? std::optional(text->value_or("")) : std::nullopt;
    };
    const service::ShortageWatch watch;
    if (domain::is_intact({read("guarded"), read("guarded-disks"), read("guarded.sums")}) ||
        watch.error())
        return std::nullopt;
    std::string line = "the damaged or edited lists of guarded VMs are restored from the ledger";
    for (const char* name : {"guarded", "guarded-disks"}) {
        const auto copy = files::keep_copy(state / name);
        if (!copy)
            line += "; " + copy.error().message;
        else if (!copy->empty())
            line += "; kept " + copy->string();
    }
    return line;
}

/// In this order the hook finds intact lists after a crash at any step.
std::optional<Error> write_lists(const std::filesystem::path& state, const std::string& vms,
                                 const std::string& disks) {
    const std::string before = files::read_private(state / "guarded.sums").value_or("");
    const std::string sums = domain::checksums_of(vms, disks);
    std::optional<Error> problem;
    const auto write = [&](const char* name, const std::string& text) {
        if (!problem) problem = files::write_own_file(state / name, text, files::Readers::owner);
    };
    if (!before.empty() && !before.ends_with(sums)) write("guarded.sums", before + sums);
    write("guarded", vms);
    write("guarded-disks", disks);
    if (before != sums) write("guarded.sums", sums);
    return problem;
}

}  // namespace

FollowedFiles::FollowedFiles(const std::filesystem::path& etc, std::filesystem::path state,
                             std::filesystem::path run, std::function<void(std::string)> complain)
    : cluster_{etc / "cluster.toml", files::Readers::everybody},
      keys_{config::keys_path(etc), files::Readers::owner},
      state_(std::move(state)),
      run_(std::move(run)),
      complain_(std::move(complain)),
      writing_(run_, "inquestd", "cannot write its keys or settings") {}

FollowedFiles::~FollowedFiles() { thread_.join(); }

void FollowedFiles::expect(const ClusterState* state, const std::vector<AgreedKey>& keys) {
    const bool is_known = state != nullptr;
    cluster_.expected =
        seal_and_wipe(is_known ? config::render(*state) : followed_text(cluster_.path));
    keys_.expected = seal_and_wipe(is_known ? wire::keys_text(keys) : followed_text(keys_.path));
}

void FollowedFiles::verify(const ClusterState& state, const std::vector<AgreedKey>& keys) {
    boost::asio::post(thread_, [this, toml = config::render(state), keys] {
        const auto restore = [this](File& file, std::string text) {
            if (const auto problem = replace(file, text)) fail(*problem);
            wire::wipe(text);
        };
        std::string found = followed_text(keys_.path);
        // After a power cut the file may have a new key that the local log still lacks.
        std::vector<AgreedKey> in_file = wire::agreed_keys(found);
        if (in_file.size() == keys.size() + 1) in_file.pop_back();
        if (in_file != keys) restore(keys_, wire::keys_text(keys));
        wire::wipe(found);
        // Any other difference may be an edit that is about to be pushed.
        found = followed_text(cluster_.path);
        if (found != toml && toml.starts_with(found)) restore(cluster_, toml);
    });
}

void FollowedFiles::write(const ClusterState& state, const std::vector<AgreedKey>& agreed) {
    boost::asio::post(
        thread_, [this, toml = config::render(state), keys = wire::keys_text(agreed)]() mutable {
            put(toml, std::move(keys));
        });
}

void FollowedFiles::list_guarded(const ClusterState& state, MemberId self, Hold hold) {
    Digest digest;
    digest.add(static_cast<std::uint64_t>(hold));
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
    boost::asio::post(thread_, [this, vms = state.vms, pending, hold, number = ++lists_asked_] {
        // A newer list waits behind this one.
        if (number != lists_asked_) return;
        std::string list;
        for (const GuardedVm& vm : vms.list) list += wire::uuid_text(vm.uuid) + "\n";
        for (const VmUuid& uuid : pending) list += wire::uuid_text(uuid) + "\n";
        // The hold begins with the boot after the first list.
        std::error_code ignored;
        if (!std::filesystem::exists(state_ / "guarded", ignored)) end_boot_hold();
        const auto damage = keep_damaged_lists(state_);
        if (const auto problem = write_lists(state_, list, to_text(guests::agreed_claims(vms))))
            fail(*problem);
        else if (damage)
            complain_(*damage);
        // A full disk must not keep unguarded VMs off. The guard knows the guarded ones too.
        if (hold == Hold::ends) end_boot_hold();
    });
}

void FollowedFiles::end_boot_hold() {
    if (const auto problem = files::write_private(run_ / domain::caught_up_file, ""))
        fail(*problem);
}

void FollowedFiles::note_level(const ClusterState& state) {
    if (std::exchange(level_, state.level) == state.level || state.level == 0) return;
    boost::asio::post(thread_, [this, text = std::string(first_version_of(state.level)) + "\n"] {
        if (const auto problem =
                files::write_own_file(state_ / "oldest-release", text, files::Readers::owner))
            fail(*problem);
    });
}

void FollowedFiles::end_bootstrap() {
    boost::asio::post(thread_, [this] { daemon::end_bootstrap(state_); });
}

void FollowedFiles::end_recovery() {
    boost::asio::post(thread_, [this] { daemon::end_recovery(state_); });
}

void FollowedFiles::end_failure() {
    boost::asio::post(thread_, [this] {
        if (!has_failed_) writing_.succeed();
    });
}

void FollowedFiles::fail(const Error& problem) {
    writing_.fail(problem.message);
    has_failed_ = true;
    complain_(problem.message);
}

/// The keys go first: with the new cluster.toml and the old keys, a start would hear no peer.
void FollowedFiles::put(const std::string& cluster_toml, std::string keys) {
    auto problem = replace(keys_, keys);
    wire::wipe(keys);
    if (!problem) problem = replace(cluster_, cluster_toml);
    behind_ = problem.has_value();
    if (problem) fail(*problem);
}

std::optional<Error> FollowedFiles::replace(File& file, const std::string& text) {
    const service::ShortageWatch watch;
    const wire::Seal found = seal_and_wipe(followed_text(file.path));
    if (const auto shortage = watch.error())
        return Error{file.path.string() + " is not written yet: " + shortage->message};
    const wire::Seal wanted = seal_and_wipe(text);
    if (found == file.expected || found == wanted) {
        if (auto problem = files::write_own_file(file.path, text, file.readers)) return problem;
    } else {
        const auto line = files::restore_from_ledger(file.path, text, file.readers);
        if (!line) return line.error();
        complain_(*line);
    }
    file.expected = wanted;
    return std::nullopt;
}

}  // namespace inquest::daemon
