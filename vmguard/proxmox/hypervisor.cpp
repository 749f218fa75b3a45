#include "vmguard/proxmox/hypervisor.hpp"

#include "heartbeat/base/files/failed_step.hpp"
#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/failure.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "vmguard/evidence/disk_finder.hpp"
#include "vmguard/lanes/storage_lanes.hpp"
#include "vmguard/proxmox/arrivals.hpp"
#include "vmguard/proxmox/config/assessment.hpp"
#include "vmguard/proxmox/departure.hpp"
#include "vmguard/proxmox/examination.hpp"
#include "vmguard/proxmox/found_disks.hpp"
#include "vmguard/proxmox/guest.hpp"
#include "vmguard/proxmox/host_guest.hpp"
#include "vmguard/proxmox/lister.hpp"
#include "vmguard/proxmox/move.hpp"
#include "vmguard/proxmox/node_maintenance.hpp"
#include "vmguard/proxmox/page_certificate.hpp"
#include "vmguard/proxmox/removals.hpp"
#include "vmguard/proxmox/rules/hook_answer.hpp"
#include "vmguard/proxmox/rules/starts.hpp"
#include "vmguard/proxmox/runtime.hpp"
#include "vmguard/proxmox/spare_vote.hpp"
#include "vmguard/proxmox/start.hpp"
#include "vmguard/proxmox/start_at_boot.hpp"
#include "vmguard/proxmox/story_tasks.hpp"
#include "vmguard/proxmox/task.hpp"
#include "vmguard/proxmox/upkeep.hpp"
#include "vmguard/proxmox/user_tasks.hpp"

#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace inquest::proxmox {
namespace {

using namespace std::chrono_literals;
using vmguard::VmAction;

/// Between the hook and the scope qm activates the VM's volumes.
constexpr Duration permit_lasts = 2min;

/// The rules repeat a failed request after a second, and each qm takes as long.
std::optional<Error> slowly(std::optional<Error> error) {
    std::this_thread::sleep_for(error ? 10s : 500ms);
    return error;
}

/// `move` is the VM's last one; null: it has had none.
vmguard::ActionResult perform(Context& context, const vmguard::ActionRequest& request,
                              MoveControl* move) {
    const std::string id = id_of(request.uuid);
    const auto done = [&](const std::optional<Error>& error) {
        return vmguard::result_of(request, error);
    };
    const Runtime& runtime = runtime_of(id);
    if (const char* why = runtime.kind().restart_reason) {
        using vmguard::ActionError;
        if (request.action == VmAction::abort_move) return done(std::nullopt);
        if (request.action == VmAction::move)
            return {request.action, request.uuid,
                    ActionError{.message = why, .cause = FailedMove::Cause::needs_restart}};
    }
    switch (request.action) {
        case VmAction::start: break;
        case VmAction::shut_down: return done(runtime.shut_down(id));
        case VmAction::destroy: permits.clear(id); return done(runtime.destroy(context, id));
        case VmAction::pause: return done(runtime.pause(id));
        case VmAction::resume: return done(runtime.resume(context, id));
        case VmAction::move: return move_live(context, request, *move);
        case VmAction::abort_move: return abort_move(request, move);
        case VmAction::mark: return done(slowly(secure(context, id)));
        // All nodes share one definition, so none is removed.
        case VmAction::undefine:
        case VmAction::finish_unguard:
        case VmAction::unmark: return done(slowly(unmark(context, id)));
    }
    return start(context, request);
}

/// A permit that cannot be read may be that of the guard's own start.
std::string permit_of(const std::string& id) {
    const service::NoWaiting on_event_loop;
    try {
        return permits.text(id);
    } catch (const service::Failure&) {
        return own_start;
    }
}

class ProxmoxHypervisor final : public vmguard::Hypervisor {
 public:
    ProxmoxHypervisor(boost::asio::io_context& io, Callbacks callbacks,
                      const std::filesystem::path& etc, const std::filesystem::path& run_folder,
                      Context::Log log)
        : callbacks_(std::move(callbacks)),
          context_(std::make_shared<Context>(std::move(log), run_folder)),
          stories_(std::make_shared<StoryTasks>(run_folder)),
          certificate_(std::make_shared<PageCertificate>(etc, run_folder)),
          spare_vote_(std::make_shared<SpareVote>(etc, run_folder)),
          reloading_(std::make_shared<files::FailedStep>(
              run_folder, "inquest-guardd",
              "cannot make systemd refuse a second start of a guest")),
          lanes_(io) {
        revoke_permits();
        for (const std::string& id : departures.ids())
            once("move " + id, [id](Context& context) { break_off(context, id); });
    }

    ~ProxmoxHypervisor() override { revoke_permits(); }

    void update_from(const wire::DesiredState& desired) override {
        context_->update_from(desired);
        once("arrivals", [](Context& context) { watch_arrivals(context); });
        unmark_dropped(desired);
    }

    void lose_daemon() override { guarded_.clear(); }

    void begin_shutdown() override { context_->is_shutting_down = true; }
    void cancel_shutdown() override { context_->is_shutting_down = false; }

    /// pve-guests makes the same call. It skips stopped guests.
    void stop_unguarded(const std::vector<VmUuid>& guests,
                        const std::function<void()>& done) override {
        std::string ids;
        for (const VmUuid& uuid : guests) ids += (ids.empty() ? "" : ",") + id_of(uuid);
        run(
            "stopall " + ids,
            [ids](Context& context) {
                context.log("unguarded=" + ids + " action=stopall");
                const auto error = Task({"pvenode", "stopall", "--vms", ids}).finish();
                context.bulk_stops.record(ids, error);
                if (error) context.log("unguarded=" + ids + " failed=\"" + error->message + "\"");
                return true;
            },
            [done](bool) { done(); });
    }

    std::optional<Error> answer(const vmguard::HookRequest& question, const Rules& rules) override {
        const service::NoWaiting on_event_loop;
        try {
            return judge_request(question, rules);
        } catch (const service::Failure& shortage) {
            return Error{shortage.what()};
        }
    }

    /// Without the VM's file any device may be one of its disks.
    std::vector<domain::Disk> host_disks(const VmUuid& uuid) const override {
        return context_->with_survey([id = id_of(uuid)](
                                         const Survey& cluster) -> std::vector<domain::Disk> {
            if (cluster.guest(id).settings.empty())
                return {{.source = {.kind = domain::Source::Kind::block}, .needs_lent_lock = true}};
            Assessment vm = assess(cluster, id);
            vm.host_disks.insert(vm.host_disks.end(), vm.extra_disks.begin(), vm.extra_disks.end());
            return vm.host_disks;
        });
    }

    StorageJob mount_check(const VmUuid& uuid) const override {
        return [context = context_, id = id_of(uuid)] {
            return runtime_of(id).check_mounts(*context, id);
        };
    }

    void look() override {
        const Instant asked = boot_now();
        context_->expire_failures(asked);
        // Another node may wait for the note about a lock, so no listing or qm may hold it up.
        once("survey", [](Context& context) { context.read(); });
        once("locks", note_dead_locks);
        once("removals",
             [asked, watch = removals_](Context& context) { watch->look(context, asked); });
        if (std::exchange(looks_, true)) {
            looks_again_ = true;
            return;
        }
        once("systemd", [step = reloading_](Context& context) {
            const auto error = slowly(load_assertions());
            if (!error) return step->succeed();
            step->fail("systemctl daemon-reload: " + error->message);
            context.log("systemd=not-reloaded why=\"" + error->message + "\"");
        });
        once("votes", [vote = spare_vote_](Context& context) { vote->look(context); });
        once("sweep", [sweeper = sweeper_](Context& context) { sweeper->sweep(context); });
        once("bulk stops", follow_bulk_stops);
        once("maintenance", follow_node_maintenance);
        once("stories", [stories = stories_](Context& context) { stories->look(context); });
        once("certificate", [copy = certificate_](Context& context) { copy->look(context); });
        once("mappings",
             [sweeper = mapping_sweeper_](Context& context) { sweeper->sweep_mappings(context); });
        once("media",
             [sweeper = media_sweeper_](Context& context) { sweeper->sweep_media(context); });
        run(
            "census",
            [asked, lister = lister_, vote = spare_vote_](Context& context) {
                const service::ShortageWatch watch;
                vmguard::Listing listing{.asked = asked, .error = watch.error()};
                if (!listing.error) {
                    const vmguard::HookState hook = keep_refusals(context);
                    listing = lister->take(context, asked);
                    listing.hook = hook;
                    if (vote->is_missing())
                        listing.corosync_wait = {CorosyncWait::max, listing.corosync_wait.current};
                    context.qm_pool.prepare(context.stranded(), listing.memory.available_mib,
                                            asked);
                }
                if (auto shortage = watch.error()) listing.error = std::move(shortage);
                if (listing.error) lister->excuse_silence();
                return listing;
            },
            [this](const vmguard::Listing& listing) {
                looks_ = false;
                callbacks_.listed(listing);
                if (std::exchange(looks_again_, false)) look();
            });
    }

    /// A pause must not overtake a resume.
    void carry_out(const vmguard::ActionRequest& request) override {
        if (request.action == VmAction::start)
            once("survey", [](Context& context) { context.read(); });
        std::erase_if(moves_, [](const auto& one) { return one.second.use_count() <= 1; });
        std::shared_ptr<MoveControl>& move = moves_[request.uuid];
        if (request.action == VmAction::move) move = std::make_shared<MoveControl>();
        if (request.action == VmAction::abort_move && move) move->is_aborted = true;
        const VmAction lane = request.action == VmAction::pause ? VmAction::resume : request.action;
        run(
            std::string(word(lane)) + " " + id_of(request.uuid),
            [request, move](Context& context) { return perform(context, request, move.get()); },
            callbacks_.done);
    }

    void find(const std::string& name) override {
        run(
            "find", [name](Context& context) { return candidate(context, name); },
            callbacks_.found);
    }

    void examine(const std::vector<vmguard::Examined>& vms,
                 std::function<void(const vmguard::PreflightResult&)> done) override {
        unsigned lane = 0;
        while (!examining_.insert(lane).second) ++lane;
        run(
            "examine " + std::to_string(lane),
            [vms](Context& context) { return examination(context, vms); },
            [this, lane, done = std::move(done)](const vmguard::PreflightResult& faults) {
                examining_.erase(lane);
                done(faults);
            });
    }

    void inspect_guest(const VmUuid& uuid,
                       std::function<void(const vmguard::GuestState&)> done) override {
        const std::string id = id_of(uuid);
        run(
            "guest " + id, [id](Context& context) { return guest_state(context, id); }, done);
    }

    void drain_disks(const VmUuid& uuid, std::function<void(bool)> done) override {
        const std::string id = id_of(uuid);
        run(
            "guest " + id, [id](Context&) { return drain_qemu(id); }, done);
    }

    void count_writes(const VmUuid& uuid,
                      std::function<void(const domain::WriteCounts&)> done) override {
        const std::string id = id_of(uuid);
        run(
            "writes " + id, [id](Context&) { return write_counts(id); }, done);
    }

    void check_queues(const VmUuid& uuid,
                      std::function<void(const domain::BusyQueues&)> done) override {
        const std::string id = id_of(uuid);
        run(
            "writes " + id, [id](Context&) { return busy_queues(id); }, done);
    }

    void take_screenshot(const VmUuid& uuid, const std::string& stem,
                         std::function<void(const vmguard::Screenshot&)> done) override {
        const std::string id = id_of(uuid);
        run(
            "screenshot " + id,
            [id, stem](Context&) { return runtime_of(id).screenshot(id, stem); }, done);
    }

    /// The EFI and TPM state are volumes, like disks.
    StorageJob firmware_saver(const std::string&) const override {
        return [] { return std::nullopt; };
    }
    Adoption firmware_adopter(const std::string&, vmguard::Guarded) const override {
        return [] { return std::vector<std::string>(); };
    }

    DiskSearch disk_search(const std::string& definition) const override {
        return [context = context_, id = domain::parse_summary(definition).id] {
            const Survey cluster = context->view(Instant(), Duration::zero()).cluster;
            return found_disks(cluster, assess(cluster, id).places, {}, evidence::start_patience);
        };
    }

    domain::ImageFinder image_finder() const override {
        return [context = context_,
                cluster = std::optional<Survey>()](const std::string& definition) mutable {
            if (!cluster) cluster = context->view(Instant(), Duration::zero()).cluster;
            const std::string id = domain::parse_summary(definition).id;
            if (cluster->guest(id).settings.empty()) cluster = context->fresh().value_or(*cluster);
            return assess(*cluster, id).images;
        };
    }

 private:
    /// The ledger of one inquestd only moves forward, so a VM that it drops was unguarded. The
    /// sweep finds all other cases, and repeats what fails here.
    void unmark_dropped(const wire::DesiredState& desired) {
        std::set<VmUuid> listed;
        for (const wire::DesiredVm& vm : desired.vms) listed.insert(vm.uuid);
        for (const VmUuid& uuid : std::exchange(guarded_, std::move(listed))) {
            if (guarded_.contains(uuid) || !context_->may_unmark()) continue;
            if (const std::string id = id_of(uuid); !id.empty())
                once("unmark " + id, [id](Context& context) { unmark(context, id); });
        }
    }

    std::optional<Error> judge_request(const vmguard::HookRequest& question, const Rules& rules) {
        const std::string id = id_of(question.uuid);
        HostGuest guest(*context_, id);
        const HookAnswer reply = answer_hook(guest, question, rules);
        if (reply.permit != nullptr) revoke_after_start(id, reply.permit);
        return reply.refusal;
    }

    void revoke_permits() const {
        for (const std::string& id : permits.ids()) {
            HostGuest guest(*context_, id);
            revoke_permit(guest, permit_of(id));
        }
    }

    template <typename Work, typename Callback>
    void run(const std::string& lane, Work work, Callback callback) {
        lanes_.take(lane, [context = context_, work, callback] {
            return [callback, result = work(*context)] { callback(result); };
        });
    }

    /// At most one such job waits behind the one that runs.
    void once(const std::string& lane, const std::function<void(Context&)>& work) {
        if (queued_[lane] >= 2) return;
        ++queued_[lane];
        run(
            lane,
            [work](Context& context) {
                if (service::current_shortage()) service::await_resources();
                return work(context), true;
            },
            [this, lane](bool) { --queued_[lane]; });
    }

    /// qm holds the VM's lock from the hook to the scope, so no other start can use the permit. It
    /// lasts until QEMU is there, or qm has given up.
    void revoke_after_start(const std::string& id, const char* permit) {
        once("permit " + id, [id, permit](Context&) {
            const Instant expires = boot_now() + permit_lasts;
            while (!Qemu::of(id) && !lock_vm(id, 200ms).is_open() && boot_now() < expires) continue;
            if (permits.text(id) == permit) permits.clear(id);
        });
    }

    Callbacks callbacks_;
    std::shared_ptr<Context> context_;
    std::shared_ptr<VmLister> lister_ = std::make_shared<VmLister>();
    std::shared_ptr<Sweeper> sweeper_ = std::make_shared<Sweeper>();
    std::shared_ptr<Sweeper> mapping_sweeper_ = std::make_shared<Sweeper>();
    std::shared_ptr<Sweeper> media_sweeper_ = std::make_shared<Sweeper>();
    std::shared_ptr<RemovalWatch> removals_ = std::make_shared<RemovalWatch>();
    std::shared_ptr<StoryTasks> stories_;
    std::shared_ptr<PageCertificate> certificate_;
    std::shared_ptr<SpareVote> spare_vote_;
    std::shared_ptr<files::FailedStep> reloading_;
    vmguard::StorageLanes lanes_;
    std::map<std::string, int> queued_;
    std::set<VmUuid> guarded_;  ///< by the last DesiredState of this inquestd
    std::map<VmUuid, std::shared_ptr<MoveControl>> moves_;
    std::set<unsigned> examining_;  ///< the busy lanes
    bool looks_ = false;
    bool looks_again_ = false;
};

}  // namespace

std::unique_ptr<vmguard::Hypervisor> make_hypervisor(
    boost::asio::io_context& io, const vmguard::Hypervisor::Callbacks& callbacks,
    const std::filesystem::path& etc, const std::filesystem::path& run,
    std::function<void(const std::string&)> log) {
    return std::make_unique<ProxmoxHypervisor>(io, callbacks, etc, run, std::move(log));
}

}  // namespace inquest::proxmox
