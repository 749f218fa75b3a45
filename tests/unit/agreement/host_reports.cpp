// A host's findings count only as a whole set.
#include "heartbeat/agreement/messages.hpp"

#include <doctest/doctest.h>

namespace inquest::agreement::host_reports_test {
namespace {

using placement::Finding;

TEST_CASE("host reports: a lost datagram keeps the last whole set of findings") {
    const MemberId n2(2);
    const placement::Findings two{{Finding::Kind::missing, "no bridge br0", 0, {VmUuid{}}},
                                  {Finding::Kind::preflight_done, "", 0, {VmUuid{}}}};
    const std::uint64_t digest = digest_of_findings(two);
    const ResourceReport report{{.ready = true}, digest, 2};
    HostReports reports;
    const auto findings = [&] { return reports.hosts(Instant()).at(0).findings; };
    reports.take(n2, FindingReport{digest, two[1]});
    reports.take(n2, report, Instant());
    CHECK(findings() == nullptr);
    reports.take(n2, FindingReport{digest, two[0]});
    CHECK(*findings() == two);
    reports.take(n2, ResourceReport{{}, 7, 1}, Instant());
    CHECK(*findings() == two);
    reports.take(n2, ResourceReport{{}, digest_of_findings({}), 0}, Instant());
    CHECK(findings() == nullptr);
}

TEST_CASE("host reports: a lost datagram revives no announcement of an earlier boot") {
    const MemberId n2(2);
    const Finding announcement{Finding::Kind::shuts_down};
    const std::uint64_t digest = digest_of_findings({announcement});
    HostReports reports;
    const auto stands_after = [&](std::uint64_t reported, int seconds) {
        const Instant now = Instant() + std::chrono::seconds(seconds);
        reports.take(n2, ResourceReport{{}, reported, 1}, now);
        return reports.hosts(now).at(0).findings != nullptr;
    };
    reports.take(n2, FindingReport{digest, announcement});
    CHECK(stands_after(digest, 0));
    CHECK(stands_after(digest, 10));
    CHECK(stands_after(7, 11));
    CHECK_FALSE(stands_after(8, 100));
}

TEST_CASE("host reports: the wait for a last node begins while a pool still reads as silent") {
    const MemberId n2(2);
    const Finding pool{Finding::Kind::missing, "the pool does not answer", 0, {VmUuid{}}};
    const Finding cut{Finding::Kind::no_answer, "its cut is not lifted", 0, {VmUuid{}}};
    HostReports reports;
    reports.take(n2, FindingReport{1, pool});
    reports.take(n2, FindingReport{1, cut});
    reports.take(n2, ResourceReport{{}, 1, 2}, Instant());
    CHECK(reports.hosts(Instant()).at(0).lately_lacking.empty());
    reports.take(n2, FindingReport{2, pool});
    reports.take(n2, ResourceReport{{}, 2, 1}, Instant());
    CHECK(reports.hosts(Instant()).at(0).lately_lacking.size() == 1);
}

TEST_CASE("host reports: the longest ones fit a datagram, and read back") {
    ResourceReport report;
    report.resources.copies.resize(placement::copies_max);
    report.resources.memory.pools.resize(huge_page_pools_max);
    const FindingReport finding{
        1,
        {Finding::Kind::no_connection, std::string(placement::finding_text_bytes_max, 'x'), 3,
         std::vector<VmUuid>(placement::finding_vms_max)}};
    for (const Request& request : {Request(report), Request(ResourceReport{}), Request(finding)}) {
        CHECK(encode(request).size() <= 1100);
        CHECK((decode_request(encode(request)) == request));
    }
}

}  // namespace
}  // namespace inquest::agreement::host_reports_test
