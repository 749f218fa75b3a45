#include "vmguard/proxmox/context.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/wire/bytes/binary_text.hpp"
#include "vmguard/domain/summary.hpp"

#include <algorithm>

namespace inquest::proxmox {

std::string mark_file(const std::string& id) { return "/etc/pve/inquest/" + id; }

std::string id_of(const VmUuid& uuid) { return domain::id_of_uuid(wire::uuid_text(uuid)); }

void Context::update_from(const wire::DesiredState& desired) {
    const std::lock_guard lock(mutex_);
    desired_ = std::make_shared<const wire::DesiredState>(desired);
    const Instant now = boot_now();
    std::map<VmUuid, Instant> since;
    for (const wire::DesiredVm& vm : desired.vms)
        since.insert(*guarded_since_.try_emplace(vm.uuid, now).first);
    guarded_since_ = std::move(since);
}

Duration Context::guarded_for(const VmUuid& uuid) const {
    const std::lock_guard lock(mutex_);
    const auto found = guarded_since_.find(uuid);
    return found == guarded_since_.end() ? Duration::zero() : boot_now() - found->second;
}

std::shared_ptr<const wire::DesiredState> Context::desired() const {
    const std::lock_guard lock(mutex_);
    return desired_;
}

Duty Context::duty_of(const std::string& id) const {
    Duty duty{.all = desired(), .has_lease = has_lease(), .is_shutting_down = is_shutting_down};
    if (!duty.all) return duty;
    const auto vm = std::ranges::find_if(duty.all->vms, [&](const wire::DesiredVm& one) {
        return one.name == id && id_of(one.uuid) == id;
    });
    if (vm != duty.all->vms.end()) duty.vm = &*vm;
    return duty;
}

std::optional<wire::DesiredVm> Context::desired_of(const std::string& id) const {
    const Duty duty = duty_of(id);
    return duty.vm == nullptr ? std::nullopt : std::optional(*duty.vm);
}

bool Context::has_lease() const {
    const auto all = desired();
    return all && wire::remaining(all->lease, read_clocks().reading()) > Duration::zero();
}

bool Context::may_unmark() const {
    constexpr Duration current_for = std::chrono::seconds(3);
    const auto all = desired();
    return has_lease() ||
           (all && all->may_unmark && read_clocks().now - all->lease.read.now < current_for);
}

bool Context::has_goal(const std::string& id, wire::VmGoal goal) const {
    return duty_of(id).has_goal(goal);
}

std::set<std::string> Context::stranded() const {
    const std::lock_guard lock(mutex_);
    return desired_ ? stranded_vms(view_.cluster, *desired_) : std::set<std::string>();
}

void Context::expire_failures(Instant now) const {
    for (Step* step : {&boot_starts, &unguardings, &unmappings, &insertions, &task_entries,
                       &bulk_stops, &move_marks})
        step->expire(now);
}

Surveyed Context::read() {
    const Instant began = boot_now();
    Surveyed cluster = survey([&](const std::string& id) { return desired_of(id).has_value(); });
    Keys marks;
    for (const std::string& id : arrivals.ids())
        marks[id] = files::read_start(mark_file(id)).value_or("");
    const std::lock_guard lock(mutex_);
    if (began < tried_) return cluster;
    tried_ = began;
    if (cluster)
        view_ = {*cluster, marks, began, std::nullopt};
    else
        view_.error = Error{cluster.error()};
    was_read_.notify_all();
    return cluster;
}

Context::View Context::view(Instant since, Duration patience) const {
    std::unique_lock lock(mutex_);
    was_read_.wait_for(lock, patience, [&] { return tried_ >= since; });
    return view_;
}

Surveyed Context::fresh() const { return fresh(boot_now(), std::chrono::seconds(5)); }

Surveyed Context::fresh(Instant needed, Duration patience) const {
    const Instant since = needed - std::chrono::milliseconds(50);
    View seen = view(since, patience);
    if (seen.read >= since) return std::move(seen.cluster);
    return tl::unexpected(seen.error.value_or(Error{"/etc/pve does not answer"}).message);
}

bool is_recent(const Context::View& view) {
    return !view.error && boot_now() - view.read < std::chrono::seconds(3);
}

}  // namespace inquest::proxmox
