// The causes and the bound of a VM whose disks a node has changed while it was cut off, so that
// only the note beside the disks tells of them.
#include "heartbeat/core/cluster/attempts.hpp"
#include "tests/sim/judges/outage_causes.hpp"
#include "tests/sim/world/guard.hpp"
#include "tests/sim/world/note_file.hpp"
#include "tests/sim/world/vms.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>

namespace inquest::sim {
namespace {

/// A note that keeps the VM from a start: it tells of a block job, or of another storage.
struct BindingNote {
    std::size_t author = 0;
    bool tells_of_job = false;
    Images images;
};

std::optional<BindingNote> binding_note(const World& world, const GuardedVm& vm) {
    const Images agreed = images_of(vm.settings.definition.text());
    const auto file = world.disk_notes().find(note_file(vm, agreed));
    if (file == world.disk_notes().end()) return std::nullopt;
    const std::string head = file->second.substr(0, file->second.find('\n'));
    // During the job, the first line names only the node and the epoch.
    BindingNote note{.tells_of_job = std::ranges::count(head, ' ') == 3};
    while (note.author < world.size() &&
           !head.starts_with("<?inquest " + host_name(world, note.author) + " "))
        ++note.author;
    if (note.author == world.size()) return std::nullopt;
    note.images = images_of(file->second);
    const auto is_elsewhere = [&](const std::string& image) {
        return std::ranges::count(agreed, storage_of(image), storage_of) == 0;
    };
    if (!note.tells_of_job && std::ranges::none_of(note.images, is_elsewhere)) return std::nullopt;
    return note;
}

/// A device, its watchdog or a person has shown that the machine is off.
bool is_proven_off(const Condemnation& proof) {
    const auto is_reset = [](const FenceTask& task) {
        return task.method.kind == FenceMethod::Kind::self_fencing &&
               task.result == FenceStatus::done;
    };
    for (const FenceAttempt* attempt : attempts_of(proof)) {
        if (proof.receipt == Receipt::storage_cut && std::ranges::any_of(attempt->tasks, is_reset))
            return true;
    }
    return proof.receipt == Receipt::power_off || proof.receipt == Receipt::self_fence_elapsed ||
           !proof.user.empty();
}

/// Null unless the note's author is condemned, and may still be on.
const AgreedMember* unproven_author(const World& world, const ClusterState& state,
                                    const BindingNote& note) {
    const AgreedMember* author = state.member(world.host(note.author).self());
    const bool may_be_on =
        author != nullptr && author->condemnation && !is_proven_off(*author->condemnation);
    return may_be_on ? author : nullptr;
}

/// The VM as the ledger would have it if the author had reported the move: no cut frees it.
GuardedVm as_drifted_on(const AgreedMember& author, GuardedVm vm) {
    vm.owner.emplace().member = author.id;
    vm.drift.what = VmDrift::What::unreachable;
    return vm;
}

}  // namespace

/// The author cannot run the VM now, or has not seen the end of its block job either. That excuses
/// such a job, disks that no other node has, and a lost author that no level can prove off.
bool OutageCauses::awaits_author_of_note(const GuardedVm& vm) const {
    const auto note = binding_note(world_, vm);
    if (!note) return false;
    const auto can_run = [&](std::size_t host) {
        return fits(vm, host) &&
               world_.host(host).guard()->hypervisor().can_take(vm.uuid, note->images);
    };
    if (can_run(note->author) && !guests_.of(vm.uuid).at[note->author].has_block_job) return false;
    if (note->tells_of_job || std::ranges::count(note->images, local_storage, storage_of) > 0)
        return true;
    bool has_place = false;
    for (std::size_t host = 0; host < world_.size(); ++host)
        has_place =
            has_place || (can_run(host) && disks_at(world_, host, note->images) == Disks::answer);
    if (!has_place) return true;
    // An author that is heard can say itself that the guest has ended.
    if (truth_.is_in_quorum(note->author) && world_.host(note->author).guard() != nullptr &&
        guests_.of(vm.uuid).at[note->author].had_process != world_.now())
        return false;
    const AgreedMember* author = unproven_author(world_, state_, *note);
    return author != nullptr &&
           cause_of_proof(as_drifted_on(*author, vm), note->author).has_value();
}

/// The proof that the author is off follows the cut.
Duration OutageCauses::author_time(const GuardedVm& vm, Moment since) const {
    const auto note = binding_note(world_, vm);
    const AgreedMember* author = note ? unproven_author(world_, state_, *note) : nullptr;
    if (!note || author == nullptr) return Duration::zero();
    return proof_time(as_drifted_on(*author, vm), note->author, since);
}

}  // namespace inquest::sim
