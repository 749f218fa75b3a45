// Makes the agreed definition of one VM follow the VM (definition.hpp).
//
//   a disk moves -> the ledger marks the VM as changing, so no other node starts it
//                -> another node finds the same disk: the new definition is agreed, the mark ends
//                -> none does: the ledger marks the VM as unreachable
//
// The mark comes first because it is one short entry, and a definition is many. A node that is
// cut off can commit neither, so a note beside the disks says the same (disk_note.hpp).
#pragma once

#include "heartbeat/base/error.hpp"
#include "vmguard/rules/definition.hpp"
#include "vmguard/rules/extra_storage.hpp"
#include "vmguard/rules/identities.hpp"
#include "vmguard/rules/local_vm.hpp"
#include "vmguard/rules/note_keeper.hpp"
#include "vmguard/rules/tasks.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace inquest::vmguard {

/// How long another node has to find a new disk.
inline constexpr Duration reach_patience = std::chrono::seconds(5);
/// A release or a move waits this long for the new definition, and without limit for the mark.
inline constexpr Duration agreement_patience = std::chrono::seconds(15);

class DefinitionTracker {
 public:
    struct Step {
        const DriverTraits& format;
        Instant now;
        const wire::DesiredState& desired;
        Identities& identities;
        Tasks& tasks;
        wire::DiskReport& disk_report;
    };

    DefinitionTracker() = default;
    explicit DefinitionTracker(Definition before)
        : definition_(before), stored_(std::move(before)) {}

    /// Also sets the VM's `holds`. Pre: it has a desired state.
    void step(LocalVm& vm, const Step& step);
    /// The VM is no longer guarded.
    void forget(const VmUuid& uuid, Tasks& tasks);
    void written(const LocalVm& vm, const std::string& defined);
    /// `error`: why the firmware state is not saved; nothing if it is.
    void saved(const std::optional<Error>& error);
    /// `live`: as Hypervisor::peek() returns it. True if it shows a change that no listing has.
    bool peeked(const DriverTraits& format, const std::string& live);
    void updated_note(NoteResult result) { note_.finish(result); }

    /// A start of the VM as it is; its definition is not checked yet.
    ActionRequest start(const DriverTraits& format, const LocalVm& vm,
                        const wire::DesiredState& desired) const;
    /// The disks that it is started from or runs on.
    const std::vector<domain::Disk>& disks() const { return look_.disks; }
    const std::vector<domain::Disk>& agreed_disks() const { return look_.agreed_disks; }
    const std::vector<domain::Disk>& extra_disks() const { return look_.extra_disks; }
    const Definition& definition() const { return definition_; }

 private:
    /// The results of parsing, cached until the desired or the actual state changes.
    struct Look {
        std::optional<wire::DesiredVm> desired;
        ListedVm actual;
        std::vector<domain::Disk> disks;
        std::vector<domain::Disk> agreed_disks;
        std::vector<domain::Disk> extra_disks;
        std::vector<domain::Disk> agreed_extra_disks;
        std::string moved;
        std::string jobs;
        std::string only_live;
        bool has_firmware_state = false;
    };

    const std::string& current(const LocalVm& vm) const;
    void look_at(const LocalVm& vm, const Step& step);
    bool is_reached(const Step& step) const;
    std::vector<AgreedDisk> disks_to_agree(const LocalVm& vm, const Step& step) const;
    ExtraStorage::Seen extra_disks_seen(const LocalVm& vm) const;
    std::vector<AgreedDisk> with_extra_disks(std::vector<AgreedDisk> drives, const LocalVm& vm,
                                             const Step& step);
    wire::DefinitionProposal proposal(const LocalVm& vm, const Step& step);
    void propose(LocalVm& vm, const Step& step);
    void peek_if_unlisted(const LocalVm& vm, const Step& step);
    bool may_change_unseen() const;
    void keep_note(LocalVm& vm, const Step& step);
    void save_firmware(const LocalVm& vm, const Step& step);
    void remark(const LocalVm& vm, const Step& step) const;

    Definition definition_;
    Definition stored_;
    Look look_;
    ExtraStorage extra_storage_;
    bool has_unlisted_change_ = false;
    Instant peeked_at_;
    NoteKeeper note_;
    std::optional<Instant> untold_since_;  ///< it has new disks, and neither a mark nor a note
    std::uint64_t run_ownership_ = 0;      ///< under which the VM last had a process here
    std::string last_offered_;  ///< the definition that the ledger may have agreed on unheard
    Instant changed_;           ///< its definition, its block jobs or its owner, last
    Instant ran_;               ///< here, last
    wire::DefinitionProposal proposed_;
    Instant proposed_at_;
    Instant save_begun_;
    bool is_saving_ = false;
    std::optional<Error> save_error_;
};

}  // namespace inquest::vmguard
