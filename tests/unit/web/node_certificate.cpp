#include "dashboards/webd/node_certificate.hpp"

#include "tests/unit/vmguard/tree.hpp"

#include <doctest/doctest.h>

#include <filesystem>

namespace inquest::web::node_certificate_test {

TEST_CASE("node certificate: an invalid one is a failed step for as long as it is there") {
    const storage::Tree run;
    const auto failures = [&] { return files::failed_steps_of(run.root, "inquest-webd"); };
    NodeCertificate certificate(run.root / "certificate.pem");
    CHECK((certificate.context() == nullptr));
    CHECK(failures().empty());

    run.put("certificate.pem", "no certificate");
    CHECK((certificate.context() == nullptr));
    REQUIRE(failures().size() == 1);
    CHECK(failures()[0].what == "cannot use the node's certificate");

    std::filesystem::remove(run.root / "certificate.pem");
    CHECK((certificate.context() == nullptr));
    CHECK(failures().empty());
}

}  // namespace inquest::web::node_certificate_test
