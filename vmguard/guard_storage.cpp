// The guard's work that may wait for storage: identities of disks, its records, firmware state, and
// the answers to `inquest vm guard`.
#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "vmguard/definition_files.hpp"
#include "vmguard/guard.hpp"
#include "vmguard/storage/identify.hpp"

#include <fmt/format.h>

#include <optional>

namespace inquest::vmguard {
namespace {

constexpr std::size_t inquiries_max = 16;

domain::Identity sure_identity(const domain::Source& source) {
    return service::without_shortage([&] { return storage::identify(source); });
}

/// A stopped VM may have its next start on any node, so its firmware state is saved now.
wire::VmLookupResult answer_to(const DriverTraits& format, const Enrollment& enrollment,
                               std::uint32_t offset, const Hypervisor::DiskSearch& find_disks,
                               const Hypervisor::Adoption& adopt_firmware) {
    wire::VmLookupResult answer = assess_enrollment(format, enrollment, offset, sure_identity);
    if (answer.problems.empty())
        add_evidence(enrollment, service::without_shortage(find_disks), answer);
    if (!answer.problems.empty()) return answer;
    for (const std::string& note : adopt_firmware()) {
        if (!note.empty()) answer.notes.push_back(note);
    }
    return answer;
}

}  // namespace

void Guard::ask_storage(const Tasks& tasks) {
    for (const domain::Source& source : tasks.sources) {
        const std::string name = domain::text_of(source);
        const std::string folder = name.substr(0, name.rfind('/'));
        lanes_.take(fmt::format("{} {}", folder, tasks.source_generation), [this, source] {
            return [this, source, identity = sure_identity(source)] {
                reconciler_.identified(source, identity, read_clocks());
                act_soon();
            };
        });
    }
    for (const auto& check : tasks.write_checks) {
        std::vector<domain::Disk> disks = hypervisor_->host_disks(check.first);
        disks.insert(disks.end(), check.second.begin(), check.second.end());
        writes_.check(
            check.first, disks, hypervisor_->mount_check(check.first),
            [this, uuid = check.first](const std::optional<domain::PendingWrite>& pending) {
                reconciler_.checked_writes(uuid, pending, read_clocks());
                act_soon();
            });
    }
    for (const VmUuid& uuid : tasks.flushed) writes_.forget(uuid);
    for (const auto& save : tasks.saves) {
        lanes_.take(uuid_text(save.first),
                    [this, uuid = save.first, job = hypervisor_->firmware_saver(save.second)] {
                        return [this, uuid, error = service::without_shortage(job)] {
                            reconciler_.saved(uuid, error, read_clocks());
                            act_soon();
                        };
                    });
    }
    for (const auto& [uuid, name] : tasks.peeks)
        reconciler_.peeked(uuid, hypervisor_->peek(name), read_clocks());
    for (const NoteUpdate& note : tasks.notes) {
        const VmUuid uuid = note.owner.uuid;
        lanes_.take("note " + uuid_text(uuid), [this, uuid, job = hypervisor_->note_updater(note)] {
            return [this, uuid, result = service::without_shortage(job)] {
                reconciler_.updated_note(uuid, result, read_clocks());
                act_soon();
            };
        });
    }
    for (const auto& record : tasks.definitions) {
        lanes_.take("definitions", [this, record, state = state_] {
            const auto error = service::without_shortage(
                [&] { return write_definition(state, record.first, record.second); });
            return [this, error, uuid = record.first] {
                saving_.record("the definition of " + names_.of(uuid), error);
                if (error) log_(fmt::format("definition=unwritten why=\"{}\"", error->message));
            };
        });
    }
}

/// inquestd repeats its question until it has the answer.
void Guard::ask_for(const wire::VmLookupRequest& wanted) {
    if (inquiries_.size() >= inquiries_max) inquiries_.clear();
    const auto [inquiry, is_new] = inquiries_.emplace(wanted.name, Inquiry{0, read_clocks().now});
    inquiry->second.offset = wanted.offset;
    if (!is_new) return;
    hypervisor_->find(wanted.name);
    hypervisor_->look();
}

void Guard::take(const Candidate& candidate) {
    const auto asked = inquiries_.find(candidate.name);
    if (asked != inquiries_.end()) asked->second.candidate = candidate;
    act_soon();
}

void Guard::answer_inquiries() {
    for (auto& [name, inquiry] : inquiries_) {
        if (!inquiry.candidate) continue;
        const std::optional<Enrollment> enrollment =
            reconciler_.enrollment(*inquiry.candidate, inquiry.asked);
        if (!enrollment) continue;
        inquiry.candidate.reset();
        reconciler_.begin_enrollment(enrollment->candidate, read_clocks());
        mark_idle();
        const auto job =
            hypervisor_->firmware_adopter(enrollment->candidate.definition,
                                          enrollment->agreed ? Guarded::already : Guarded::not_yet);
        const auto search = hypervisor_->disk_search(enrollment->candidate.definition);
        lanes_.take("domain " + name, [this, enrollment, offset = inquiry.offset, search, job,
                                       format = &driver_] {
            return [this, answer = answer_to(*format, *enrollment, offset, search, job)] {
                inquiries_.erase(answer.name);
                daemon_.send(answer);
            };
        });
    }
}

}  // namespace inquest::vmguard
