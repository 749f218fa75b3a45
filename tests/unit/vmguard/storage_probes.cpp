// Which disks a node reads, and when it calls one lost or readable.
#include "vmguard/rules/storage_probes.hpp"

#include "vmguard/rules/local_vm.hpp"
#include "vmguard/rules/tasks.hpp"
#include "vmguard/storage/storage_name.hpp"

#include <doctest/doctest.h>

#include <array>
#include <sstream>
#include <utility>

namespace inquest::vmguard::storage_probes_test {
namespace {

using namespace std::chrono_literals;
using Outcome = domain::DiskRead::Outcome;

/// The first VM is this node's own, and the second another node's. Both disks lie on /srv.
struct Node {
    explicit Node(bool san = false) : is_on_san(san) {
        for (std::size_t i = 0; i < vms.size(); ++i) {
            vms[i].uuid = {static_cast<std::byte>(i)};
            vms[i].desired = {.goal = i == 0 ? wire::VmGoal::run : wire::VmGoal::foreign};
            vms[i].desired->digest = 1;
            vms[i].text = {.digest = 1, .definition = i == 0 ? "own" : "other", .complete = true};
        }
        vms.front().actual = ListedVm{.run_state = ListedVm::RunState::running};
        run(30s);
    }

    void run(Duration length) {
        for (const Instant end = now + length; now < end;) {
            now += 1s;
            Tasks tasks;
            probes.step({&vms.front(), &vms.back()}, 20s, now, tasks);
            for (const auto& [vm, name] : tasks.disk_searches) {
                if (name == "own" && !own_disks.empty())
                    probes.located(vm, own_disks);
                else
                    probes.located(vm, {{.storage = "/srv",
                                         .name = name,
                                         .is_on_san = is_on_san,
                                         .target = "vda",
                                         .is_cached = is_cached,
                                         .mount = mount}});
            }
            count.writes += guest_work.writes;
            count.flushes += guest_work.flushes;
            for (const VmUuid& vm : tasks.write_counts) probes.counted(vm, {{counted_disk, count}});
            ended_requests += guest_reads;
            queue_checks += tasks.queue_checks.size();
            for (const VmUuid& vm : tasks.queue_checks)
                probes.checked(vm, is_queue_busy ? domain::BusyQueues{{"0", ended_requests}}
                                                 : domain::BusyQueues{});
            read(tasks.disk_reads);
        }
    }

    void read(const std::vector<domain::DiskProbe>& begun) {
        reads += begun.size();
        for (const auto& probe : begun) open.emplace_back(probe, now + latencies[probe.disk.name]);
        std::erase_if(open, [&](const auto& one) {
            const auto& [probe, due] = one;
            const std::string& name = probe.disk.name;
            const std::optional<Outcome> outcome = answers.at(name);
            if (!outcome || now < due) return false;
            const bool hides = hides_writes || name == soft_mounted;
            const domain::DiskRead said{*outcome, "an error", hides, name == exempt, awaits_login};
            relieved += probes.take(probe, said, now).size();
            return true;
        });
    }

    /// Gives this node's VM the disks "own" and "data", each on a LUN of its own.
    void add_data_disk() {
        answers["data"] = Outcome::good;
        own_disks = {{.storage = "/dev/sdb", .name = "own", .is_on_san = true, .target = "vda"},
                     {.storage = "/dev/sdc", .name = "data", .is_on_san = true}};
        probes.located(vms.front().uuid, own_disks);
        run(4s);
    }

    /// The faults in the order in which they appear, such as "doubtful failed".
    std::string faults_during(Duration length) {
        std::string all;
        std::string last;
        for (const Instant end = now + length; now < end;) {
            run(1s);
            if (std::exchange(last, fault()) != fault()) all += (all.empty() ? "" : " ") + last;
        }
        return all;
    }

    void set_all(std::optional<Outcome> outcome) {
        for (auto& [name, answer] : answers) answer = outcome;
    }

    std::string fault() const {
        const auto found = probes.fault_of(vms.front(), 20s, now);
        constexpr std::array words{"doubtful", "failed", "hung"};
        return found ? words.at(static_cast<std::size_t>(found->state)) : "";
    }

    bool reads_other() const { return probes.is_readable(vms.back().uuid, 20s, now); }

    bool is_on_san;
    std::array<LocalVm, 2> vms;
    /// Nothing: reads hang.
    std::map<std::string, std::optional<Outcome>> answers{{"own", Outcome::good},
                                                          {"other", Outcome::good}};
    bool hides_writes = false;
    bool awaits_login = false;
    std::string soft_mounted;  ///< only the errors of this disk hide writes
    std::map<std::string, Duration> latencies;
    std::vector<domain::ProbedDisk> own_disks;
    StorageProbes probes;
    std::vector<std::pair<domain::DiskProbe, Instant>> open;
    std::string exempt;
    bool is_cached = false;
    std::uint32_t mount = 1;
    domain::WriteCount guest_work;  ///< on "own", in each second
    domain::WriteCount count;
    std::string counted_disk = "vda";
    bool is_queue_busy = false;
    std::uint64_t guest_reads = 0;  ///< that end in each second
    std::uint64_t ended_requests = 0;
    std::size_t queue_checks = 0;
    std::size_t relieved = 0;  ///< the VMs whose storage has ended a silence
    std::size_t reads = 0;
    Instant now = Instant() + 1h;
};

}  // namespace

TEST_CASE("storage probes: a sound storage gets one read in two seconds") {
    Node node;
    node.reads = 0;
    node.run(60s);
    CHECK(node.reads == 30);
    CHECK(node.fault().empty());
}

TEST_CASE("storage probes: a disk is lost after the timeout, and not before") {
    for (const bool hangs : {false, true}) {
        Node node;
        node.set_all(hangs ? std::nullopt : std::optional(Outcome::failed));
        node.run(20s);
        CHECK(node.fault() == "doubtful");
        node.run(4s);
        CHECK(node.fault() == (hangs ? "hung" : "failed"));
        node.run(1h);
        CHECK(node.open.size() <= 16);
        node.set_all(Outcome::good);
        node.run(2s);
        CHECK(node.fault().empty());
    }
}

TEST_CASE("storage probes: only a fresh read that succeeds ends a hang") {
    for (const Outcome outcome :
         {Outcome::good, Outcome::untested, Outcome::missing, Outcome::failed}) {
        Node node;
        node.latencies["own"] = 24h;
        node.run(6s);
        node.latencies.clear();
        node.answers["own"] = outcome;
        CHECK(node.faults_during(1min) ==
              (outcome == Outcome::good ? "doubtful " : "doubtful hung"));
    }
}

TEST_CASE("storage probes: a new mount ends a hang that has used up its fresh reads") {
    Node node;
    node.latencies = {{"own", 24h}, {"other", 24h}};
    node.run(1h);
    node.latencies.clear();
    CHECK(node.faults_during(10min) == "hung");
    ++node.mount;
    node.run(64s);
    CHECK(node.fault().empty());
    CHECK(node.relieved == 2);
}

TEST_CASE("storage probes: the writes of a guest refute the reads, as long as they go on") {
    struct Row {
        const char* why;
        bool is_cached;
        domain::WriteCount work;
        const char* fault;
    };
    for (const Row& row :
         {Row{"direct writes", false, {1, 0}, ""}, Row{"flushed writes", true, {1, 1}, ""},
          Row{"writes into a cache", true, {1, 0}, "hung"},
          Row{"flushes of nothing", false, {0, 1}, "hung"}}) {
        CAPTURE(row.why);
        Node node;
        node.is_cached = row.is_cached;
        node.guest_work = row.work;
        node.run(1min);
        node.set_all(std::nullopt);
        node.run(24s);
        CHECK(node.faults_during(5min) == row.fault);
        CHECK(node.probes.fault_of(node.vms.back(), 20s, node.now).has_value());
        node.guest_work = {};
        node.run(20s);
        CHECK(node.fault() == "hung");
    }
}

TEST_CASE("storage probes: a request that waits for the timeout hangs, although reads pass") {
    for (const bool is_on_san : {false, true}) {
        Node node(is_on_san);
        node.is_queue_busy = true;
        CHECK(node.faults_during(is_on_san ? 40s : 20s) == "doubtful");
        node.run(8s);
        REQUIRE(node.fault() == "hung");
        CHECK(node.probes.fault_of(node.vms.front(), 20s, node.now)->unwritten ==
              std::vector<std::string>{"/srv"});
        node.is_queue_busy = false;
        node.run(2s);
        CHECK(node.fault().empty());
    }
}

TEST_CASE("storage probes: a busy queue alone is no fault") {
    const std::array<void (*)(Node&), 6> excuses{
        [](Node& node) { node.counted_disk = "vdb"; },
        [](Node& node) { node.guest_reads = 1; },
        [](Node& node) {
            node.guest_work = {1, 1};
        },
        [](Node& node) { node.vms.front().actual->has_job = true; },
        [](Node& node) { node.vms.front().is_pool_full = true; },
        [](Node& node) { node.vms.front().actual->run_state = ListedVm::RunState::paused; }};
    for (const auto excuse : excuses) {
        Node node;
        node.is_queue_busy = true;
        excuse(node);
        CHECK(node.faults_during(2min).empty());
    }
}

TEST_CASE("storage probes: a storage counts as written after a whole timeout of writes") {
    Node node;
    const auto is_written = [&] {
        return !node.probes.written({node.vms.back().uuid}, 20s, node.now).empty();
    };
    node.guest_work = {1, 1};
    node.run(19s);
    CHECK_FALSE(is_written());
    node.queue_checks = 0;
    node.run(7s);
    CHECK(is_written());
    CHECK(node.queue_checks == 0);
    node.guest_work = {};
    node.run(16s);
    node.guest_work = {1, 1};
    CHECK_FALSE(is_written());
    node.run(15s);
    CHECK_FALSE(is_written());
}

TEST_CASE("storage probes: writes to one storage say nothing about another") {
    Node node(true);
    node.add_data_disk();
    node.guest_work = {1, 1};
    node.set_all(std::nullopt);
    node.run(44s);
    REQUIRE(node.fault() == "hung");
    CHECK(node.probes.fault_of(node.vms.front(), 20s, node.now)->storage == "/dev/sdc");
}

TEST_CASE("storage probes: a disk that cannot be probed blocks no recovery") {
    Node node(true);
    node.add_data_disk();
    node.answers["data"] = Outcome::untested;
    node.run(30s);
    CHECK_FALSE(node.probes.is_readable(node.vms.front().uuid, 20s, node.now));
    node.exempt = "data";
    node.run(2s);
    CHECK(node.probes.is_readable(node.vms.front().uuid, 20s, node.now));
    node.answers["own"] = Outcome::failed;
    CHECK(node.faults_during(24s) == "doubtful failed");
}

TEST_CASE("storage probes: on a SAN a hang gets the time of a path failover, and errors do not") {
    Node node(true);
    node.set_all(std::nullopt);
    node.run(40s);
    CHECK(node.fault() == "doubtful");
    node.run(4s);
    CHECK(node.fault() == "hung");
    node.set_all(Outcome::good);
    node.run(4s);
    node.set_all(Outcome::failed);
    node.run(24s);
    CHECK(node.fault() == "failed");
}

TEST_CASE("storage probes: a disk that fails waits for another one that hangs") {
    for (const bool returns : {false, true}) {
        Node node(true);
        node.add_data_disk();
        node.answers["own"] = Outcome::failed;
        node.answers["data"] = std::nullopt;
        node.run(38s);
        CHECK(node.fault() == "doubtful");
        if (returns) node.answers["data"] = Outcome::good;
        node.run(6s);
        CHECK(node.fault() == (returns ? "failed" : "hung"));
    }
}

TEST_CASE("storage probes: a disk that fails stays failed beside a slow one") {
    for (const Outcome outcome : {Outcome::good, Outcome::failed}) {
        for (auto latency = 1s; latency < 40s; ++latency) {
            CAPTURE(latency.count());
            Node node(true);
            node.add_data_disk();
            node.answers["own"] = Outcome::failed;
            node.answers["data"] = outcome;
            node.latencies["data"] = latency;
            CHECK(node.faults_during(90s) == "doubtful failed");
            CHECK(node.faults_during(5min) == "failed");
        }
    }
}

TEST_CASE("storage probes: a disk whose errors come late stays failed, until it hangs") {
    Node node(true);
    node.set_all(Outcome::failed);
    node.latencies["own"] = 7s;
    CHECK(node.faults_during(5min) == "doubtful failed");
    node.set_all(std::nullopt);
    CHECK(node.faults_during(1min) == "failed doubtful hung");
}

TEST_CASE("storage probes: a disk that fails waits for another one that falls silent later") {
    Node node(true);
    node.add_data_disk();
    node.answers["own"] = Outcome::failed;
    SUBCASE("after an error") {
        node.answers["data"] = Outcome::failed;
        node.run(4s);
        node.answers["data"] = std::nullopt;
    }
    SUBCASE("after slow reads") {
        node.latencies["data"] = 5s;
        node.run(14s);
        node.answers["data"] = std::nullopt;
    }
    SUBCASE("after one read that ends just before the timeout") {
        node.run(4s);
        node.latencies["data"] = 15s;
        node.run(4s);
        node.latencies["data"] = 1h;
    }
    SUBCASE("on a soft mount") {
        node.run(10s);
        node.soft_mounted = "data";
        node.answers["data"] = Outcome::failed;
    }
    SUBCASE("after the timeout") {
        node.run(2min);
        node.answers["data"] = std::nullopt;
        node.run(4s);
    }
    SUBCASE("after the timeout, a path switch and slow reads") {
        node.latencies["data"] = 30s;
        node.run(1min);
        node.latencies["data"] = 3s;
        node.run(3min);
        node.answers["data"] = std::nullopt;
        node.run(10s);
    }
    CHECK(node.faults_during(2min) == "doubtful hung");
}

TEST_CASE("storage probes: an error that hides the guest's writes counts as a hang") {
    Node node;
    node.hides_writes = true;
    node.set_all(Outcome::failed);
    node.run(20s);
    CHECK(node.fault() == "doubtful");
    node.run(4s);
    REQUIRE(node.fault() == "hung");
    CHECK(node.probes.fault_of(node.vms.front(), 20s, node.now)->why == "an error");
}

TEST_CASE("storage probes: one good read begins the timeout again") {
    Node node;
    for (int round = 0; round < 3; ++round) {
        node.set_all(Outcome::failed);
        node.run(18s);
        CHECK(node.fault() == "doubtful");
        node.set_all(Outcome::good);
        node.run(2s);
    }
}

TEST_CASE("storage probes: a missing disk counts only with an error of the guest") {
    Node node;
    node.set_all(Outcome::missing);
    node.run(30s);
    CHECK(node.fault().empty());
    node.vms.front().actual = ListedVm{.run_state = ListedVm::RunState::io_error};
    CHECK(node.fault() == "failed");
    node.set_all(Outcome::good);  // as on a full pool
    node.run(2s);
    CHECK(node.fault().empty());
}

TEST_CASE("storage probes: a guard that has stood still knows nothing about that time") {
    Node node;
    node.set_all(std::nullopt);
    node.run(6s);
    node.now += 1min;
    node.run(3s);
    CHECK(node.fault() == "doubtful");
}

TEST_CASE("storage probes: another node's disk is readable after a whole timeout of good reads") {
    Node node;
    node.vms.back().desired->is_disk_doubted = true;
    node.run(2s);
    CHECK(node.reads_other());
    for (const std::optional<Outcome> outcome : {std::optional(Outcome::failed), {}}) {
        node.answers["other"] = outcome;
        node.run(4s);
        CHECK_FALSE(node.reads_other());
        node.set_all(Outcome::good);
        node.run(18s);
        CHECK_FALSE(node.reads_other());
        node.run(outcome ? 5s : 9s);
        CHECK(node.reads_other());
    }
    node.answers["other"] = Outcome::untested;
    node.run(2s);
    CHECK_FALSE(node.reads_other());
}

TEST_CASE("storage probes: after a hang, the other nodes get as long again to reconnect") {
    for (const auto& [hang, grace] : {std::pair(60s, 60s), std::pair(3600s, 120s)}) {
        Node node;
        node.vms.back().desired->is_disk_doubted = true;
        node.set_all(std::nullopt);
        node.run(hang);
        node.set_all(Outcome::good);
        node.run(10s);
        node.set_all(std::nullopt);  // a short hang does not shorten the wait
        node.run(4s);
        node.set_all(Outcome::good);
        node.run(grace);
        CHECK_FALSE(node.reads_other());
        node.run(10s);
        CHECK(node.reads_other());
    }
}

TEST_CASE("storage probes: the same after the errors of a soft mount") {
    Node node;
    node.vms.back().desired->is_disk_doubted = true;
    node.hides_writes = true;
    node.set_all(Outcome::failed);
    node.run(60s);
    node.hides_writes = false;
    node.set_all(Outcome::good);
    node.run(70s);
    CHECK_FALSE(node.reads_other());
    node.run(20s);
    CHECK(node.reads_other());
}

TEST_CASE("storage probes: the name of a storage") {
    const auto name = [](const char* path) {
        std::istringstream mounts(
            "21 1 8:1 / / rw - ext4 /dev/sda1 rw\n"
            "30 21 253:1 / /absent/cluster rw - ocfs2 /dev/mapper/mpathb rw\n"
            "40 21 0:50 / /absent/my\\040nas rw - nfs4 192.0.2.9:/vms rw\n");
        const storage::NamedStorage named = storage::name_storage(path, mounts);
        return named.name + (named.is_on_san ? " on a SAN" : "");
    };
    CHECK(name("/absent/my nas/images/web.img") == "/absent/my nas");
    CHECK(name("/absent/my nas 2/web.img") == "/absent/my nas 2");
    CHECK(name("/dev/vg0/web") == "/dev/vg0 on a SAN");
    CHECK(name("/dev/mapper/mpatha") == "/dev/mapper/mpatha on a SAN");
    CHECK(name("/absent/cluster/web.img") == "/absent/cluster on a SAN");
}

TEST_CASE("storage probes: a login that hangs counts only against a VM that has yet to start") {
    Node node;
    node.set_all(Outcome::untested);
    node.awaits_login = true;
    CHECK(node.faults_during(60s).empty());
    CHECK(node.probes.fault_of(node.vms.back(), 20s, node.now).value().state ==
          wire::DiskFault::State::doubtful);
    node.set_all(Outcome::good);
    node.awaits_login = false;
    node.run(2s);
    CHECK_FALSE(node.probes.fault_of(node.vms.back(), 20s, node.now).has_value());
}

}  // namespace inquest::vmguard::storage_probes_test
