// What writes for a guest beside its QEMU. Forks of this program play the processes.
#include "vmguard/writes/device_processes.hpp"

#include "tests/unit/vmguard/tree.hpp"
#include "vmguard/domain/extra_disks.hpp"
#include "vmguard/writes/cached_paths.hpp"

#include <doctest/doctest.h>

#include <csignal>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <thread>
#include <unistd.h>

namespace inquest::writes::helpers_test {
namespace {

using namespace std::chrono_literals;

/// Idles until a signal ends it.
class Child {
 public:
    explicit Child(const char* name, void (*on_term)(int) = SIG_DFL) : pid(::fork()) {
        if (pid == 0) {
            ::prctl(PR_SET_PDEATHSIG, SIGKILL);
            ::prctl(PR_SET_NAME, name);
            if (std::signal(SIGTERM, on_term) == SIG_ERR) ::_exit(1);
            ::kill(::getpid(), SIGSTOP);
            while (true) ::pause();
        }
        REQUIRE(pid > 0);
        ::waitpid(pid, nullptr, WUNTRACED);
        ::kill(pid, SIGCONT);
    }
    ~Child() {
        ::kill(pid, SIGKILL);
        ::waitpid(pid, nullptr, 0);
    }
    Child(const Child&) = delete;
    Child& operator=(const Child&) = delete;

    /// The signal; 0 while it runs.
    int ended_by(int options = WNOHANG) const {
        siginfo_t info{};
        ::waitid(P_PID, static_cast<id_t>(pid), &info, WEXITED | WNOWAIT | options);
        return info.si_status;
    }
    void crash() const {
        ::kill(pid, SIGKILL);
        ended_by(0);
    }
    std::string text() const { return std::to_string(pid); }

    pid_t pid;
};

struct Node {
    void record(const std::string& group, const std::string& pids) const {
        tree.put("proc/" + qemu.text() + "/cgroup", "0::" + group);
        tree.put("sys/fs/cgroup" + group + "/cgroup.procs", qemu.text() + "\n" + pids);
        REQUIRE_FALSE(records.update("web", qemu.pid, LendLocks::no, tree.root));
    }

    storage::Tree tree;
    HelperRecords records{tree.root / "run"};
    Child qemu{"kvm"};
};

}  // namespace

TEST_CASE("helpers: swtpm may finish, and then its storage daemon is ended at once") {
    const Node node;
    const Child tpm("swtpm"), daemon("qemu-storage-daemon"), other("sleep");
    node.record("/qemu.slice/101.scope", tpm.text() + "\n" + daemon.text() + "\n" + other.text());
    node.qemu.crash();
    bool was_served = false;
    std::thread last_write([&] {
        std::this_thread::sleep_for(100ms);
        was_served = daemon.ended_by() == 0;
        ::kill(tpm.pid, SIGUSR1);
    });
    const auto begun = std::chrono::steady_clock::now();
    CHECK_FALSE(node.records.end("web", 60s));
    CHECK(tpm.ended_by() == SIGUSR1);
    CHECK(daemon.ended_by() == SIGTERM);
    CHECK((std::chrono::steady_clock::now() - begun < 60s));
    last_write.join();
    CHECK(was_served);
    CHECK(other.ended_by() == 0);
}

TEST_CASE("helpers: one that idles on is killed, also in a sandbox outside the group") {
    const Node node;
    const Child parent("virtiofsd"), sandbox("virtiofsd", SIG_IGN);
    node.tree.put("proc/" + parent.text() + "/task/" + parent.text() + "/children", sandbox.text());
    node.record("/machine.slice/machine-qemu\\x2d1\\x2dweb.scope/libvirt/emulator", parent.text());
    node.qemu.crash();
    for (int check = 0; check < 100 && node.records.end("web", 20ms); ++check) continue;
    CHECK(parent.ended_by() != 0);
    CHECK(sandbox.ended_by() == SIGKILL);
}

TEST_CASE("helpers: no other process is awaited or ended") {
    const Node node;
    const Child tpm("swtpm");
    SUBCASE("its QEMU lives") { node.record("/qemu.slice/101.scope", tpm.text()); }
    SUBCASE("the group is not one VM's") {
        node.record("/system.slice/libvirtd.service", tpm.text());
        node.qemu.crash();
    }
    SUBCASE("its pid is used again") {
        node.record("/qemu.slice/101.scope", tpm.text());
        node.tree.put("run/web", node.qemu.text() + " 1\n" + tpm.text() + " 1 swtpm");
    }
    CHECK_FALSE(node.records.end("web", 20ms));
    CHECK(tpm.ended_by() == 0);
}

TEST_CASE("helpers: a folder that has left the guest's file is still written out") {
    const storage::Tree tree;
    const auto folder = [](const char* path) {
        return domain::extra_disk("virtiofs0",
                                  {.kind = domain::Source::Kind::directory, .path = path});
    };
    REQUIRE_FALSE(record_cached_paths(tree.root / "web", {folder("/b/a"), folder("/a")}));
    REQUIRE_FALSE(record_cached_paths(tree.root / "web", {folder("/b/a")}));
    const auto disks = with_cached_paths(tree.root / "web", {folder("/b/a")}).value();
    REQUIRE(disks.size() == 2);
    CHECK(disks[1].source.path == "/a");
    CHECK(disks[1].has_host_cache());
}

}  // namespace inquest::writes::helpers_test
