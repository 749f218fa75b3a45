#include "vmguard/proxmox/start.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "vmguard/evidence/disk_finder.hpp"
#include "vmguard/proxmox/config/assessment.hpp"
#include "vmguard/proxmox/config/corosync_timers.hpp"
#include "vmguard/proxmox/departure.hpp"
#include "vmguard/proxmox/format.hpp"
#include "vmguard/proxmox/found_disks.hpp"
#include "vmguard/proxmox/host_guest.hpp"
#include "vmguard/proxmox/media.hpp"
#include "vmguard/proxmox/rules/locks.hpp"
#include "vmguard/proxmox/rules/starts.hpp"
#include "vmguard/proxmox/runtime.hpp"
#include "vmguard/proxmox/task.hpp"
#include "vmguard/proxmox/user_tasks.hpp"
#include "vmguard/proxmox/without_quorum.hpp"
#include "vmguard/rules/disk_terms.hpp"
#include "vmguard/storage/identify.hpp"
#include "vmguard/storage/presence.hpp"

#include <filesystem>
#include <sys/stat.h>
#include <vector>

namespace inquest::proxmox {
namespace {

using namespace std::chrono_literals;

/// An internal interface of Proxmox VE: `migratedfrom` reads another node's file, and writes none.
/// `offline_volumes` replaces the volumes of drives for this run.
/// To apply pending changes Proxmox VE would write the file, so the wrapper hides them from it.
/// systemd-run would expand a dollar sign.
constexpr const char* start_in_perl =
    "use PVE::QemuServer; use PVE::RPCEnvironment; PVE::RPCEnvironment->setup_default_cli_env(); "
    "*start = \\&PVE::QemuServer::vm_start_nolock; "
    "*PVE::QemuServer::vm_start_nolock = sub { (@_)[2]->{pending} = {}; start(@_) }; "
    "PVE::QemuServer::vm_start(PVE::Storage::config(), shift, {skiplock => 1}, {migratedfrom => "
    "shift, offline_volumes => {@ARGV}});";

/// Why the VM cannot start here at all.
std::optional<Error> obstacle(const Survey& cluster, const vmguard::ActionRequest& request,
                              const std::string& id) {
    if (cluster.guest(id).settings.empty())
        return Error{"Proxmox VE has no VM " + id + " any more"};
    // `qm start` would only ask the HA, and report success.
    if (cluster.in_ha.contains(id)) return Error{ha_conflict(cluster, id).line()};
    if (cluster.guest(id).node == cluster.self) return std::nullopt;
    const Assessment vm = assess(cluster, id);
    for (const domain::Disk& disk : vm.summary.disks) {
        if (!request.terms.are_binding &&
            domain::is_another_disk(storage::identify(disk.source), request.disks))
            return Error{disk.source.path + " is another disk on this node"};
    }
    const std::vector<domain::Defect> ties = assess_next_start(cluster, id).ties;
    if (ties.empty()) return std::nullopt;
    return Error{ties.front().line()};
}

/// Proxmox's message about a failed start often has only an exit code. Empty: no file is missing.
std::string missing_file(const Survey& cluster, const std::string& id) {
    for (const domain::HostPath& file : host_files_of(cluster, cluster.guest(id).next_settings())) {
        if (const auto lack = storage::lack_of(file); lack && lack->fails_start)
            return lack->defect.what;
    }
    return "";
}

class Start {
 public:
    Start(Context& context, const vmguard::ActionRequest& request)
        : context_(context), request_(request), id_(id_of(request.uuid)), here_(context, id_) {}

    vmguard::ActionResult run() {
        const Instant requested = boot_now();
        // The survey may wait for corosync too, behind the rename of another VM's file.
        if (context_.stranded().contains(id_)) qm_ = context_.qm_pool.take(id_);
        const Surveyed cluster = survey_after_cleanup(requested);
        if (!cluster) return later(cluster.error());
        if (const auto why = obstacle(*cluster, request_, id_)) return finished(why);
        if (auto checked = check_evidence(*cluster); checked.error) return checked;
        if (const auto why = may_have_lowered_votes(*cluster) ? check_copy(*cluster) : std::nullopt)
            return finished(why);
        const Guest& guest = cluster->guest(id_);
        const auto task = guest.node == cluster->self ? waiting_start(id_) : std::nullopt;
        if (const auto why = prepare_start(here_, id_, here_.file_in(*cluster), task))
            return failed(*why);
        const Runtime& runtime = runtime_of(guest);
        if (runtime.has_process(id_)) return later("a process of it is still there");
        if (may_migration_linger(here_)) kill_migration(id_);
        if (const auto why = add_assertion(id_, guest)) return finished(why);
        if (const auto why = install_chain(value_of(guest.settings, "hookscript")))
            return finished(why);
        if (task) return explained(*cluster, admit(*cluster, *task));
        if (const auto why = runtime.start_blocker(id_)) return in_use(why->message);
        switch (way_to_start(*cluster, context_.desired()->off, allowed_here(*cluster))) {
            case StartWay::none: return later("corosync has no quorum");
            case StartWay::lower_votes: return lower_votes(*cluster);
            case StartWay::in_place: return start_unfiled(*cluster);
            case StartWay::ordinary: break;
        }
        if (const auto why = fetch_file(context_, *cluster, id_)) return later(why->message);
        return start_filed(*cluster);
    }

 private:
    using Kind = vmguard::ActionError::Kind;

    /// A reading has begun with the request. The next may be a second away.
    Surveyed survey_after_cleanup(Instant requested) const {
        const Instant needed = await_cleanup(id_) ? boot_now() : requested;
        return context_.fresh(needed, context_.with_survey(survey_timeout));
    }

    vmguard::ActionResult check_evidence(const Survey& cluster) const {
        if (!request_.terms.are_binding) return finished(std::nullopt);
        vmguard::ActionRequest start = request_;
        const auto disks = found_disks(cluster, assess_next_start(cluster, id_).places, start.terms,
                                       evidence::start_patience);
        start.terms = terms_in(cluster, id_, start.terms, disks);
        return check_disks(start, disks);
    }

    vmguard::ActionResult finished(const std::optional<Error>& error) const {
        return vmguard::result_of(request_, error);
    }
    /// No fault of the VM: the guard tries again.
    vmguard::ActionResult later(const std::string& why) const {
        return vmguard::result_of(request_, Error{why}, Kind::unanswered);
    }
    vmguard::ActionResult in_use(const std::string& why) const {
        return vmguard::result_of(request_, Error{why}, Kind::locked);
    }
    vmguard::ActionResult failed(const vmguard::ActionError& error) const {
        return {request_.action, request_.uuid, error};
    }

    /// Names the file that a failed start has lacked, or the media that a good one has left out.
    vmguard::ActionResult explained(const Survey& cluster, vmguard::ActionResult result,
                                    const std::vector<Medium>& left_out = {}) const {
        for (const Medium& medium : left_out) result.missing_media.push_back(medium.volume);
        if (!result.has_error(Kind::failed)) return result;
        if (const std::string missing = missing_file(cluster, id_); !missing.empty())
            result.error->message.insert(0, missing + "; ");
        return result;
    }

    /// The next try may be on a node that has the media, so a failed start puts them back.
    vmguard::ActionResult start_filed(const Survey& cluster) {
        const std::vector<Medium> missing = missing_media(cluster, id_);
        if (const auto why = eject(cluster, id_, missing)) return later(why->message);
        for (const Medium& medium : missing)
            context_.log("vm=" + id_ + " drive=" + medium.drive + " missing=" + medium.volume);
        const vmguard::ActionResult result =
            permitted({cluster.guest(id_).kind().tool, "start", id_}, qm_.get());
        if (missing.empty()) return explained(cluster, result);
        const bool runs = !result.error || runtime_of(id_).has_started(id_);
        const auto why =
            runs ? keep_pending(cluster, id_, missing) : put_back(cluster, id_, missing);
        if (why) context_.log("vm=" + id_ + " media=ejected why=\"" + why->message + "\"");
        return explained(cluster, result, missing);
    }

    vmguard::ActionResult lower_votes(const Survey& cluster) {
        const std::string votes = std::to_string(votes_present(cluster));
        context_.log("corosync=expected votes=" + votes + " why=\"every missing node is fenced\"");
        const auto why = Task({"pvecm", "expected", votes}).finish();
        if (!why) return later("waiting for corosync's quorum");
        return allowed_here(cluster).start_without_quorum
                   ? start_unfiled(cluster)
                   : finished(Error{"pvecm expected: " + why->message});
    }

    /// Without a majority this node's copy of /etc/pve may be outdated.
    std::optional<Error> check_copy(const Survey& cluster) const {
        const std::string own = to_text(assess(cluster, id_).summary);
        if (summary_format().differing_disks(own, request_.definition).empty()) return std::nullopt;
        return Error{"this node's copy of its file names other disks than the ledger"};
    }

    vmguard::ActionResult start_unfiled(Survey cluster) {
        // This start uses the current settings, which may have a local disk that the next lack.
        cluster.guests.at(id_).pending.clear();
        if (const auto why = obstacle(cluster, request_, id_)) return finished(why);
        if (auto checked = check_evidence(cluster); checked.error) return checked;
        if (cluster.guest(id_).kind().needs_quorum)
            return finished(Error{container_needs_quorum().line()});
        if (const auto why = check_copy(cluster)) return finished(why);
        context_.log("vm=" + id_ + " start=without-quorum");
        const std::vector<Medium> missing = missing_media(cluster, id_);
        std::vector<std::string> words{"perl", "-e", start_in_perl, id_, cluster.guest(id_).node};
        for (const Medium& medium : missing) words.insert(words.end(), {medium.drive, "none"});
        unfiled.set(id_);
        return explained(cluster, permitted(words), missing);
    }

    vmguard::ActionResult admit(const Survey& cluster, const TaskRecord& task) {
        if (const auto why = give_permit(here_)) return failed(*why);
        const bool has_started = runtime_of(cluster.guest(id_)).await_start(id_);
        permits.clear(id_);
        // That task has read the file already. The guard's own start then empties the drive.
        if (!has_started && !missing_media(cluster, id_).empty())
            return later(task.text + " has failed, and a medium is missing");
        vmguard::ActionResult result =
            finished(has_started ? std::nullopt
                                 : std::optional(Error{task.text + " has failed; see its log"}));
        result.defined = request_.definition;
        if (task.kind != TaskRecord::Kind::automatic) result.started_by = task.text;
        return result;
    }

    /// `qm`, if it has loaded, takes the place of `words`.
    vmguard::ActionResult permitted(std::vector<std::string> words, PreloadedQm* qm = nullptr) {
        if (const auto why = give_permit(here_)) return failed(*why);
        words.insert(words.begin(), {"env", own_start_variable + ("=" + id_)});
        std::unique_ptr<Task> task = qm != nullptr ? qm->start(id_) : nullptr;
        if (!task) task = std::make_unique<Task>(words);
        vmguard::ActionResult result = finished(task->finish());
        permits.clear(id_);
        // The rules then take a file that differs from the ledger for an edit.
        result.defined = request_.definition;
        if (!result.error) return result;
        const bool is_open = !context_.fresh() || runtime_of(id_).has_started(id_);
        result.error->kind = is_open ? Kind::unanswered : start_error_kind(task->output());
        return result;
    }

    Context& context_;
    const vmguard::ActionRequest& request_;
    const std::string id_;
    HostGuest here_;
    std::unique_ptr<PreloadedQm> qm_;
};

}  // namespace

vmguard::ActionResult start(Context& context, const vmguard::ActionRequest& request) {
    return Start(context, request).run();
}

std::optional<Error> fetch_file(const Context& context, const Survey& cluster,
                                const std::string& id) {
    const Guest& guest = cluster.guest(id);
    if (guest.node != cluster.self) {
        std::error_code error;
        std::filesystem::rename(vm_file(guest.node, id, guest.kind()),
                                vm_file(cluster.self, id, guest.kind()), error);
        if (error) return Error{"cannot move its file from " + guest.node + ": " + error.message()};
        context.log("vm=" + id + " file=moved from=" + guest.node);
    }
    const HostGuest here(context, id);
    const GuestFile file = here.file_in(cluster);
    if (!is_locked(file)) return std::nullopt;
    // If the unlock fails, the lock must not pass for one of this node's own tasks.
    struct stat moved {};
    if (!file.is_here && ::stat(vm_file(cluster.self, id, guest.kind()).c_str(), &moved) == 0)
        here.write_dead_lock(lock_note(
            {.node = cluster.self, .lock = file.lock, .changed_seconds = moved.st_mtime}));
    return Task({guest.kind().tool, "unlock", id}).finish();
}

}  // namespace inquest::proxmox
