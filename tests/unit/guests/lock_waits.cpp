// What the forecast and `inquest doctor` learn of the locks on NFS.
#include "heartbeat/guests/lock_waits.hpp"

#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

namespace inquest::guests::lock_waits_test {
namespace {

using namespace inquest::test;
using namespace std::chrono_literals;
using wire::LockWait;

const wire::Preflight preflight{.lock_waits = {{uuid(1), "nfs:a", 90s},
                                               {uuid(1), "nfs:b", 30s},
                                               {uuid(2), "nfs:b", 30s},
                                               {uuid(2), "nfs:c", LockWait::until_boot},
                                               {uuid(3), "nfs:d", LockWait::none}}};

TEST_CASE("a VM waits for the slowest of its NFS storages") {
    CHECK(lock_wait_of(preflight, uuid(1)) == 90s);
    CHECK(lock_wait_of(preflight, uuid(2)) == Duration::max());
    CHECK_FALSE(lock_wait_of(preflight, uuid(3)));
    CHECK_FALSE(lock_wait_of(preflight, uuid(4)));
}

TEST_CASE("each NFS storage is named once, and only NFS 3 with locks is a fault") {
    const std::vector<api::Check> findings = lock_findings(preflight);
    REQUIRE(findings.size() == 4);
    CHECK(findings[0].what.ends_with(
        "1m30s or more; to shorten that, see docs/reference/storage.md"));
    CHECK(findings[1].what.ends_with("30s or more"));
    CHECK(findings[2].what.starts_with("nfs:c uses NFS 3"));
    CHECK(findings[3].what.starts_with("nfs:d is mounted with local locks"));
    for (const api::Check& finding : findings)
        CHECK(finding.remedy.empty() == (&finding != &findings[2]));
}

}  // namespace
}  // namespace inquest::guests::lock_waits_test
