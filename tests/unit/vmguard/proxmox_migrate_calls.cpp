// How `qm migrate` is called for each state of the paths.
#include "vmguard/proxmox/migrate_calls.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

namespace inquest::proxmox::migrate_calls_test {

using Grade = wire::MigrationPath::Grade;
using Rank = wire::MigrationPath::Rank;
using Words = std::vector<std::string>;

TEST_CASE("proxmox: a failed migration names the excluded path that works") {
    using Path = wire::MigrationPath;
    wire::MigrationPaths both{{"a", "192.0.2.2", Path::Grade::broken},
                              {"b", "198.51.100.2", Path::Grade::sound, Path::Rank::excluded}};
    CHECK(why_unreachable(both, "n2").ends_with("b is in `migration_exclude`"));
    both[1].grade = Path::Grade::broken;
    CHECK(why_unreachable(both, "n2").starts_with("no path to n2 works"));
}

TEST_CASE("migrate calls: qm takes a path that works") {
    Survey cluster;
    cluster.addresses["n2"] = "192.0.2.2";
    wire::MigrationPaths paths{{"a", "192.0.2.2"}, {"b", "2001:db8::2", Grade::sound, Rank::other}};
    const auto calls = [&] {
        Words all;
        for (const MigrateCall& call : migrate_calls(cluster, "101", "n2", paths))
            all.push_back(call.words[0] + " " + call.path +
                          (std::ranges::count(call.words, "secure") > 0 ? " secure" : ""));
        return all;
    };
    SUBCASE("all is well") {
        const auto all = migrate_calls(cluster, "101", "n2", paths);
        REQUIRE(all.size() == 2);
        CHECK(all[0].words == Words{"qm", "migrate", "101", "n2", "--online"});
        CHECK(all[1].words == Words{"qm", "migrate", "101", "n2", "--migration_type", "secure",
                                    "--migration_network", "2001:db8::2/128", "--online"});
    }
    SUBCASE("inquestd names no paths") {
        paths.clear();
        CHECK(calls() == Words{"qm "});
    }
    SUBCASE("one is chosen, and the other excluded") {
        paths[1].rank = Rank::chosen;
        CHECK(calls() == Words{"qm b secure", "qm a"});
        paths[0].rank = Rank::excluded;
        CHECK(calls() == Words{"qm b secure"});
        paths[1].rank = Rank::excluded;
        CHECK(calls().empty());
    }
    SUBCASE("the node's own address is dead") {
        paths[0].grade = Grade::broken;
        CHECK(calls() == Words{"perl b secure"});
        CHECK(has_failed_alone(paths, "a"));
        paths[1].grade = Grade::broken;
        CHECK(calls() == Words{"qm a"});
        CHECK_FALSE(has_failed_alone(paths, "a"));
    }
    SUBCASE("datacenter.cfg names the second path") {
        cluster.migration_network = "2001:db8::1/126";
        CHECK(calls() == Words{"qm b", "qm a secure"});
        paths[0].grade = Grade::broken;
        CHECK(calls() == Words{"perl b"});
    }
    SUBCASE("datacenter.cfg names a network that is no path") {
        cluster.migration_network = "2001:db8::1/127";
        CHECK(calls() == Words{"qm ", "qm a secure", "qm b secure"});
    }
    SUBCASE("the node's own address is on no path, and may be dead") {
        cluster.addresses["n2"] = "203.0.113.2";
        paths.pop_back();
        CHECK(calls() == Words{"qm ", "qm a secure", "perl a secure"});
    }
}

}  // namespace inquest::proxmox::migrate_calls_test
