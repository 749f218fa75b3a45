// The decisions of the Proxmox back end, on a guest that is made of variables.
#include "vmguard/proxmox/rules/container_states.hpp"
#include "vmguard/proxmox/rules/handover.hpp"
#include "vmguard/proxmox/rules/hook_answer.hpp"
#include "vmguard/proxmox/rules/locks.hpp"
#include "vmguard/proxmox/rules/starts.hpp"
#include "vmguard/proxmox/rules/vm_states.hpp"

#include <doctest/doctest.h>

#include <map>

namespace inquest::proxmox::rules_test {
namespace {

using namespace std::chrono_literals;
using Goal = wire::VmGoal;
using Kind = vmguard::ActionError::Kind;
using Operation = vmguard::HookRequest::Operation;
using State = vmguard::ListedVm::RunState;

/// On n1, which owns it under epoch 4 and has its file.
struct FakeGuest final : LocalGuest {
    Instant time{100s};
    wire::DesiredVm wanted{.owner = "n2", .epoch = 4, .goal = Goal::run};
    bool has_lease = true;
    bool is_condemned = false;
    GuestFile file{.node = "n1", .is_here = true, .is_node_online = true, .is_quorate = true};
    std::map<Flag, std::string> flags;
    std::string mark_text;
    std::optional<std::string> qemu;  ///< its status
    bool has_task = false;
    std::optional<TaskRecord> waiting;
    KnownVm known;

    Instant now() const override { return time; }
    Duty duty() const override {
        const auto all = std::make_shared<const wire::DesiredState>(
            wire::DesiredState{.node = "n1", .condemned = is_condemned, .vms = {wanted}});
        return {all, all->vms.data(), has_lease};
    }
    std::string text(Flag flag) const override {
        return flags.contains(flag) ? flags.at(flag) : "";
    }
    bool write(Flag flag, const std::string& content) override {
        flags[flag] = content;
        return true;
    }
    void clear(Flag flag) override { flags.erase(flag); }
    GuestFile last_file() const override { return file; }
    std::optional<GuestFile> fresh_file() const override { return file; }
    bool is_filed_on(const std::string& node) const override { return file.node == node; }
    std::optional<std::string> mark() const override { return mark_text; }
    void write_mark(const std::string& content) override { mark_text = content; }
    bool remove_mark() override {
        mark_text.clear();
        return true;
    }
    Activity activity() const override {
        if (has_task) return Activity::task;
        return qemu ? Activity::qemu : Activity::none;
    }
    void clear_if_qemu_is_idle(Flag flag) override {
        if (activity() == Activity::qemu) clear(flag);
    }
    bool has_migration_task() const override { return has_task; }
    bool has_backup_task() const override { return has_task; }
    std::optional<TaskRecord> waiting_task() const override { return waiting; }
    bool has_qemu() const override { return qemu.has_value(); }
    std::string status() const override { return qemu.value_or(""); }
    bool end_qemu() override {
        qemu.reset();
        return true;
    }
    bool stop_copying() override { return !status().empty(); }

    void lose_file() {
        file.node = "n2";
        file.is_here = false;
    }
    vmguard::ListedVm listed() {
        vmguard::ListedVm vm;
        known.hear(status(), time);
        add_vm_state(*this, {file, "n1", mark_text, time, {qemu ? 7 : 0, has(Flag::arrival)}},
                     known, vm);
        return vm;
    }
    /// The hook's answer, if the guard's rules give `verdict`.
    std::string asked(Operation operation, const std::optional<Error>& verdict = std::nullopt) {
        const auto rules = [&](const vmguard::HookRequest&) { return verdict; };
        return answer_hook(*this, {operation}, rules).refusal.value_or(Error{"yes"}).message;
    }
};

TEST_CASE("proxmox: a lock is stale when its task cannot live") {
    struct Row {
        const char* why;
        GuestFile file;
        bool is_stale;
    };
    const Row rows[] = {
        {"a storage cut has left its node online",
         {.is_node_online = true, .lock = "backup"},
         false},
        {"corosync has lost its node", {.lock = "backup"}, true},
        {"a receipt says nothing about a later boot",
         {.is_node_online = true, .is_node_fenced = true, .lock = "backup"},
         false},
        {"a migration ends with its ownership", {.is_node_online = true, .lock = "migrate"}, true},
        {"half a guest", {.is_node_fenced = true, .lock = "create"}, false},
        {"a node that is cut off keeps its mounts", {.lock = "mounted"}, false},
        {"one that is off has none", {.is_node_fenced = true, .lock = "mounted"}, true},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        CHECK(is_stale(row.file) == row.is_stale);
    }
}

TEST_CASE("proxmox: a new boot makes the lock of the last one stale, and no other") {
    FakeGuest guest;
    GuestFile file = guest.file;
    file.lock = "snapshot";
    CHECK_FALSE(find_dead_lock(guest, file, 500));  // the file's time is not known
    file.changed_seconds = 500;
    CHECK_FALSE(find_dead_lock(guest, file, 500));
    file.dead_lock = find_dead_lock(guest, file, 501).value();
    CHECK(is_stale(file));
    CHECK_FALSE(find_dead_lock(guest, file, 501));

    CHECK_FALSE(find_dead_lock(guest, guest.file, 501));
    file.changed_seconds = 600;
    CHECK_FALSE(is_stale(file));
    CHECK_FALSE(find_dead_lock(guest, file, 4000));  // the clock has been set forward
}

TEST_CASE("proxmox: the lock of a stopped guest holds until its node is off or cut off") {
    FakeGuest guest;
    GuestFile file{.node = "n2", .is_quorate = true, .lock = "backup", .changed_seconds = 500};
    guest.wanted.goal = Goal::unowned;
    CHECK_FALSE(find_unowned_lock(guest, file));  // a failover
    GuestFile unseen = file;                      // no guard has seen the lock before the start
    unseen.was_stopped = true;
    CHECK_FALSE(is_stale(unseen));
    guest.wanted.is_stopped = true;
    file.dead_lock = find_unowned_lock(guest, file).value();
    CHECK_FALSE(find_unowned_lock(guest, file));
    CHECK_FALSE(is_stale(file));

    file.is_node_fenced = true;  // by self-fencing, which the task outlasts
    CHECK_FALSE(find_unowned_lock(guest, file));
    CHECK_FALSE(is_stale(file));

    SUBCASE("a power-off or a storage cut") { file.has_node_lost_disks = true; }
    SUBCASE("a receipt that has ended") {
        file.has_node_lost_disks = true;
        file.dead_lock = find_unowned_lock(guest, file).value();
        file.has_node_lost_disks = false;
    }
    SUBCASE("the guest has begun to run under that lock") {
        file.is_here = true;
        guest.wanted.goal = Goal::run;
        guest.qemu = "prelaunch";
        CHECK_FALSE(find_unowned_lock(guest, file));
        guest.qemu = "running";
        file.dead_lock = find_unowned_lock(guest, file).value();
    }
    SUBCASE("a later lock") { file.changed_seconds = 600; }
    SUBCASE("a new boot") {
        file.dead_lock = lock_note(file);
        CHECK_FALSE(find_unowned_lock(guest, file));
    }
    CHECK(is_stale(file));
}

TEST_CASE("proxmox: the lock of a rollback holds although no guard has noted it") {
    GuestFile file{.node = "n2", .is_quorate = true, .lock = "rollback", .changed_seconds = 500};
    file.is_node_fenced = true;  // by self-fencing
    CHECK_FALSE(is_stale(file));

    SUBCASE("a power-off or a storage cut") { file.has_node_lost_disks = true; }
    SUBCASE("a new boot") { file.dead_lock = lock_note(file); }
    CHECK(is_stale(file));
}

TEST_CASE("proxmox: a node notes its lock on a guest that it does not own") {
    FakeGuest guest;
    guest.file.lock = "rollback";
    CHECK_FALSE(find_unowned_lock(guest, guest.file));
    guest.wanted.goal = Goal::foreign;
    CHECK(find_unowned_lock(guest, guest.file));
    guest.is_condemned = true;
    CHECK_FALSE(find_unowned_lock(guest, guest.file));
}

TEST_CASE("proxmox: a node's boot says nothing about the lock of another node") {
    FakeGuest guest;
    guest.lose_file();
    guest.file.lock = "snapshot";
    guest.file.changed_seconds = 1;
    CHECK_FALSE(find_dead_lock(guest, guest.file, 500));
}

TEST_CASE("proxmox: a start ends a migration that has outlived its guest") {
    FakeGuest guest;
    CHECK_FALSE(may_migration_linger(guest));
    guest.has_task = true;
    CHECK(may_migration_linger(guest));
    guest.has_task = false;
    guest.set(Flag::departed);
    CHECK(may_migration_linger(guest));
}

TEST_CASE("proxmox: the guard removes a migration's lock only after its task") {
    FakeGuest guest;
    guest.qemu = "running";
    guest.file.lock = "migrate";
    CHECK(needs_repair(guest, guest.file));
    SUBCASE("the task lives") { guest.has_task = true; }
    SUBCASE("the move is not settled") { guest.set(Flag::departure); }
    SUBCASE("the lock is a backup's") { guest.file.lock = "backup"; }
    CHECK_FALSE(needs_repair(guest, guest.file));
}

TEST_CASE("proxmox: a departing QEMU that does not answer holds its guest still") {
    FakeGuest guest;
    guest.qemu = "running";
    guest.set(Flag::departure);
    CHECK_FALSE(guest.listed().is_halted);
    guest.qemu = "";
    guest.time += 1s;
    CHECK(guest.listed().is_halted);
    SUBCASE("it counts as silent") {
        guest.time += 15s;
        CHECK(guest.listed().is_silent);
    }
    SUBCASE("it does not depart") { guest.clear(Flag::departure); }
    CHECK_FALSE(guest.listed().is_halted);
}

TEST_CASE("proxmox: only a backup keeps the QEMU of a guest that has powered off") {
    FakeGuest guest;
    guest.file.lock = "backup";
    guest.qemu = "shutdown";
    CHECK_FALSE(guest.listed().is_kept_for_backup);  // qmeventd may yet end it
    guest.time += 3s;
    CHECK(guest.listed().is_kept_for_backup);
    guest.qemu = "";  // the backup has the monitor
    CHECK(guest.listed().run_state == State::crashed);
    guest.qemu = "shutdown";
    SUBCASE("the backup has ended") { guest.file.lock.clear(); }
    SUBCASE("another task") { guest.file.lock = "snapshot"; }
    SUBCASE("the guest runs again") { guest.qemu = "running"; }
    SUBCASE("a backup in stop mode has shut it down") {
        guest.has_task = true;
        guest.set(Flag::announced_stop);
    }
    CHECK_FALSE(guest.listed().is_kept_for_backup);
}

TEST_CASE("proxmox: a backup keeps the QEMU of a failed guest, and forbids a move by restart") {
    FakeGuest guest;
    guest.qemu = "running";
    CHECK(guest.listed().restart_blocker.empty());
    guest.file.lock = "backup";
    CHECK(guest.listed().restart_blocker == "it is locked (backup)");
    for (const char* status : {"guest-panicked", "watchdog"}) {
        guest.qemu = status;
        CHECK(guest.listed().is_kept_for_backup);
    }
    guest.qemu = "internal-error";  // QEMU itself has failed
    CHECK_FALSE(guest.listed().is_kept_for_backup);
}

TEST_CASE("proxmox: only the owner with a lease gets a permit") {
    FakeGuest guest;
    SUBCASE("no lease") { guest.has_lease = false; }
    SUBCASE("condemned") { guest.is_condemned = true; }
    SUBCASE("another owner") { guest.wanted.goal = Goal::foreign; }
    CHECK(give_permit(guest).value().kind == Kind::unanswered);
    CHECK_FALSE(guest.has(Flag::permit));
}

TEST_CASE("proxmox: a start outdates the copy that its epoch has confirmed") {
    FakeGuest guest;
    guest.mark_text = "4 n2";
    CHECK(prepare_start(guest, "101", {.is_quorate = false}, {}).value().kind == Kind::unanswered);
    CHECK_FALSE(prepare_start(guest, "101", guest.file, {}));
    CHECK(guest.mark_text.empty());
}

TEST_CASE("proxmox: the start of the last guard counts as running until its task has ended") {
    FakeGuest guest;
    CHECK_FALSE(give_permit(guest));
    guest.has_task = true;
    revoke_permit(guest, guest.text(Flag::permit));
    CHECK_FALSE(guest.has(Flag::permit));
    CHECK(guest.listed().run_state == State::running);
    guest.has_task = false;
    CHECK(guest.listed().run_state == State::off);
}

TEST_CASE("proxmox: the file says where a halted guest goes on") {
    FakeGuest guest;
    guest.qemu = "running";
    REQUIRE_FALSE(begin_departure(guest, {4, "n2"}));
    guest.qemu = "postmigrate";
    SUBCASE("it is here") {
        CHECK_FALSE(complete_departure(guest));
        CHECK(settle_migration(guest) == Settlement::stayed);
        clear_departure(guest);
        CHECK(guest.listed().interrupted);
        CHECK_FALSE(refusal_to_resume(guest, "postmigrate"));
        guest.has_task = true;
        CHECK(refusal_to_resume(guest, "postmigrate"));
    }
    SUBCASE("it has left") {
        guest.lose_file();
        CHECK(refusal_to_resume(guest, "postmigrate"));
        CHECK(settle_migration(guest) == Settlement::open);
        CHECK(settle_migration(guest) == Settlement::moved);
        CHECK(guest.mark_text == "4 n2");
        clear_departure(guest);
        CHECK(guest.listed().run_state == State::migrated);
    }
    SUBCASE("it has left after the move was given up") {
        guest.lose_file();
        clear_departure(guest);
        CHECK(guest.listed().run_state == State::crashed);
    }
    SUBCASE("the guest has run here since") {
        guest.lose_file();
        guest.qemu = "running";
        CHECK_FALSE(complete_departure(guest));
    }
}

TEST_CASE("proxmox: a migration waits in the hook for its offer, and uses it once") {
    FakeGuest guest;
    guest.wanted.goal = Goal::foreign;
    CHECK(guest.asked(Operation::migrate) == "request n1");
    guest.wanted.goal = Goal::arrive;
    CHECK(guest.asked(Operation::migrate).starts_with("wait "));
    CHECK_FALSE(may_arrive(guest.duty()));
    guest.wanted.sharing = wire::Sharing::shared;
    CHECK(guest.asked(Operation::migrate, Error{"no"}) == "no");
    CHECK_FALSE(guest.has(Flag::permit));
    CHECK(guest.asked(Operation::migrate) == "yes");
    CHECK(guest.text(Flag::permit) == incoming_start);
    guest.has_task = true;
    CHECK(guest.listed().run_state == State::paused);
    guest.has_task = false;
    CHECK(guest.listed().run_state == State::off);
    CHECK(guest.asked(Operation::migrate).starts_with("wait "));
}

TEST_CASE("proxmox: a copy is complete by the mark of its own epoch and node") {
    FakeGuest guest;
    REQUIRE(record_arrival(guest, 3));
    guest.qemu = "inmigrate";
    CHECK_FALSE(record_arrival(guest, 4));
    for (const char* mark : {"", "2 n1", "3 n3", "3 n1"}) {
        guest.mark_text = mark;
        CHECK(guest.listed().handover.value().complete == (guest.mark_text == "3 n1"));
    }
    CHECK(refusal_to_resume(guest, "inmigrate"));
    guest.time += 30s;
    CHECK(guest.listed().run_state == State::crashed);
}

TEST_CASE("proxmox: a task's start waits or asks the cluster, if it may yet be allowed") {
    using Task = TaskRecord::Kind;
    struct Row {
        const char* why;
        Task task;
        Goal goal;
        const char* answer;
    };
    constexpr Row rows[] = {
        {"Start of a stopped VM", Task::by_user, Goal::unowned, "request n1"},
        {"autostart of a stopped VM", Task::automatic, Goal::unowned, "no"},
        {"the second half of a reboot", Task::automatic, Goal::run, "wait no"},
        {"another node has it", Task::by_user, Goal::foreign, "no"},
        {"pct migrate", Task::migration, Goal::foreign, "request move n1"},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        FakeGuest guest;
        guest.waiting = TaskRecord{row.task, "a task"};
        guest.wanted.goal = row.goal;
        CHECK(guest.asked(Operation::prepare, Error{"no"}) == row.answer);
    }
}

TEST_CASE("proxmox: a container is active while its monitor is, and a lock forbids its restart") {
    FakeGuest guest;
    KnownContainer known;
    vmguard::ListedVm vm;
    ContainerSight sight{.file = guest.file, .monitor = 7, .has_processes = true};
    sight.file.lock = "backup";
    add_container_state(guest, sight, known, vm);
    CHECK(vm.run_state == State::running);
    CHECK(vm.restart_blocker == "it is locked (backup)");
    sight.has_processes = sight.file.is_here = false;
    CHECK(is_container_listed(guest, sight));
    guest.time += 30s;
    add_container_state(guest, sight, known, vm);
    CHECK(vm.run_state == State::crashed);
    CHECK_FALSE(is_container_listed(guest, {}));
    add_container_end(guest, vmguard::ListedVm::End::rebooted, vm);
    CHECK(vm.is_start_waiting);
}

}  // namespace
}  // namespace inquest::proxmox::rules_test
