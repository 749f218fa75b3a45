// netmon against real bonds: two network namespaces with two cables between them, made by this
// program and gone with it.
//
// A kernel without the bonding module, or no right to make a network namespace: it says so and
// exits with 77 (skipped). Judged by content and order, not by speed.
#include "netmon/bonds.hpp"
#include "netmon/findings.hpp"
#include "netmon/legs.hpp"
#include "netmon/rtnetlink.hpp"
#include "tests/netns/network_namespace.hpp"

#include <algorithm>
#include <poll.h>

namespace inquest::netmon {
namespace {

using namespace std::chrono_literals;

constexpr int skipped = 77;
constexpr int looks_max = 600;
constexpr int look_ms = 100;

/// n1 and n2 with cables eth0 and eth1. n1's are the legs of bond0, which bears 192.0.2.1.
struct TwoCables {
    Namespace n2;
    Namespace n1;

    explicit TwoCables(const std::string& bond) {
        for (const char* cable : {"eth0", "eth1"}) {
            run(fmt::format("ip link add {0} type veth peer name {0} netns {1}", cable, n2.path()));
        }
        make_bond(bond);
        run("ip address add 192.0.2.1/24 dev bond0");
    }
    static void make_bond(const std::string& options) {
        run("ip link add bond0 type bond " + options);
        run("ip link set eth0 master bond0 && ip link set eth1 master bond0");
        run("ip link set bond0 up");
    }
    /// At the far end, as when a switch port goes.
    void cable(const std::string& name, const char* state) const {
        n2.enter();
        run("ip link set " + name + " " + state);
        n1.enter();
    }
};

/// A path over bond0, and all that was ever told of it.
class Watched {
 public:
    Watched() : watch_(*Watch::open(paths_)) {}

    /// Looks until it holds, as inquestd does: notices, and now and then a survey.
    template <typename Predicate>
    void until(Predicate&& holds) {
        for (int look = 0; look < looks_max; ++look) {
            take();
            if (holds()) return;
            pollfd notices{watch_.fd(), POLLIN, 0};
            if (::poll(&notices, 1, look_ms) > 0) continue;
            watch_.expect_survey();
            watch_.learn(*survey());
        }
        for (const KnownLeg& leg : legs_.known()) MESSAGE(leg.name, ": ", leg.trouble);
        FAIL("it never came to be");
    }

    /// What is said of the legs: "eth0 eth1:no carrier"; a star is in use.
    std::string legs() const {
        std::string text;
        for (const KnownLeg& leg : legs_.known()) {
            text += (text.empty() ? "" : " ") + leg.name + (leg.in_use ? "*" : "");
            if (!leg.trouble.empty()) text += ":" + leg.trouble;
        }
        return text;
    }
    const Link& bond() const { return *watch_.table().link("bond0"); }
    std::string word() const { return runs_on(watch_.table(), bond()); }
    std::vector<std::string> said() const {
        std::vector<std::string> found;
        for (const Finding& finding : findings_of_bond(watch_.table(), bond()))
            found.push_back(finding.what);
        return found;
    }

    std::vector<Change> of_path;
    std::vector<LegChange> of_legs;

 private:
    void take() {
        Result<News> news = watch_.read();
        REQUIRE(news.has_value());
        of_path.insert(of_path.end(), news->changes.begin(), news->changes.end());
        legs_.judge(watch_.table(), paths_, at(0s), of_legs);
    }

    std::vector<Wanted> paths_{{PathId(0), "bond0", "192.0.2.1"}};
    Watch watch_;
    Legs legs_;
};

TEST_CASE("active-backup: a lost leg is told, and the path stays good until the last one") {
    const TwoCables lab("mode active-backup miimon 50 primary_reselect failure");
    lab.cable("eth0", "up");
    lab.cable("eth1", "up");
    Watched seen;
    seen.until([&] { return seen.legs() == "eth0* eth1" || seen.legs() == "eth0 eth1*"; });
    CHECK(seen.bond().bond->mode == BondMode::active_backup);
    CHECK(seen.bond().bond->miimon == 50ms);
    CHECK(seen.said().empty());
    seen.until([&] { return !seen.of_path.empty() && seen.of_path.back().good; });
    const std::size_t told = seen.of_path.size();

    const bool first = seen.legs() == "eth0* eth1";
    const std::string lost = first ? "eth0" : "eth1";
    const std::string other = first ? "eth1" : "eth0";
    seen.of_legs.clear();
    lab.cable(lost, "down");
    seen.until([&] { return seen.word() == "bond0 runs on " + other; });
    REQUIRE(seen.of_legs.size() == 2);
    CHECK(seen.of_legs[0].to == LegChange::To::broken);
    CHECK(seen.of_legs[0].leg == lost);
    CHECK(seen.of_legs[0].reason == "no carrier");
    CHECK(seen.of_legs[1].to == LegChange::To::in_use);
    CHECK(seen.of_legs[1].leg == other);
    CHECK(seen.of_path.size() == told);

    lab.cable(other, "down");
    seen.until([&] { return !seen.of_path.back().good; });
    CHECK(seen.of_path.back().reason == "bond0: no carrier (eth0: no carrier, eth1: no carrier)");
    lab.cable(other, "up");
    seen.until([&] { return seen.of_path.back().good; });
}

TEST_CASE("a bond that watches nothing sends into a dead cable, and the path is blind") {
    const TwoCables lab("mode active-backup miimon 0");
    lab.cable("eth0", "up");
    lab.cable("eth1", "up");
    Watched seen;
    seen.until([&] { return seen.word().starts_with("bond0 runs on"); });
    const std::string active = seen.word().substr(seen.word().size() - 4);
    REQUIRE(seen.said().size() == 1);
    CHECK(seen.said()[0].starts_with("link monitoring is off"));
    lab.cable(active, "down");
    seen.until([&] { return !seen.of_path.empty() && !seen.of_path.back().good; });
    CHECK(seen.of_path.back().reason ==
          active + ": no carrier, but bond0 still sends on it: link monitoring is off (miimon 0)");
}

TEST_CASE("LACP with a partner: both legs in use, and whoever is slow is named") {
    const TwoCables lab("mode 802.3ad miimon 50 lacp_rate fast");
    std::size_t findings = 0;
    lab.n2.enter();
    SUBCASE("both fast") { TwoCables::make_bond("mode 802.3ad miimon 50 lacp_rate fast"); }
    SUBCASE("a slow switch") {
        TwoCables::make_bond("mode 802.3ad miimon 50 lacp_rate slow");
        findings = 1;
    }
    lab.n1.enter();
    Watched seen;
    seen.until([&] { return seen.legs() == "eth0* eth1*"; });
    seen.until([&] { return seen.said().size() == findings; });
    REQUIRE(seen.bond().bond->bundle.has_value());
    CHECK(seen.bond().bond->bundle->partner != no_mac);
    if (findings > 0)
        CHECK(seen.said()[0] ==
              "the switch at eth0 and eth1 asks for slow LACP: it notices a dead leg after 90 s");
}

TEST_CASE("LACP without a partner") {
    const TwoCables lab("mode 802.3ad miimon 50 lacp_rate fast");
    lab.cable("eth0", "up");
    lab.cable("eth1", "up");
    Watched seen;
    const std::string mute = ":its switch sends no LACP packets";
    seen.until([&] {
        const std::string legs = seen.legs();
        return std::count(legs.begin(), legs.end(), ':') == 2 && legs.ends_with(mute);
    });
    const std::vector<std::string> said = seen.said();
    CHECK(std::any_of(said.begin(), said.end(), [](const std::string& what) {
        return what.starts_with("no switch has answered its LACP");
    }));
}

TEST_CASE("a leg with an MTU of its own") {
    const TwoCables lab("mode active-backup miimon 50");
    run("ip link set eth1 mtu 1400");
    const Result<Table> table = survey();
    REQUIRE(table.has_value());
    const std::vector<PathOnLink> paths{{"lan-a", table->link("bond0")}};
    const std::vector<Finding> found = findings(*table, paths);
    CHECK(std::any_of(found.begin(), found.end(), [](const Finding& finding) {
        return finding.what == "its MTU is 1500, that of eth1 below it 1400";
    }));
}

}  // namespace
}  // namespace inquest::netmon

int main(int argc, char** argv) {
    if (::unshare(CLONE_NEWNET) != 0) {
        fmt::print("skipped: a network namespace cannot be made here (root, or CAP_SYS_ADMIN)\n");
        return inquest::netmon::skipped;
    }
    if (std::system("ip link add bond9 type bond 2>/dev/null && ip link del bond9") != 0) {
        fmt::print("skipped: this kernel has no bonding module\n");
        return inquest::netmon::skipped;
    }
    return doctest::Context(argc, argv).run();
}
