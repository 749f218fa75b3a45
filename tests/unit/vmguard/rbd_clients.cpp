// How the guard learns and records the Ceph clients of its QEMUs.
#include "vmguard/rbd_clients.hpp"

#include "vmguard/ceph/client_record.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <string>
#include <vector>

namespace inquest::vmguard::rbd_clients_test {

TEST_CASE("rbd: the questions for a client slow down, less so while Ceph is silent") {
    ClientBackoff backoff;
    for (const int seconds : {1, 2, 4, 8, 16, 32, 60, 60})
        CHECK(backoff.after_silence() == std::chrono::seconds(seconds));
    CHECK(backoff.after_doubt() == std::chrono::seconds(1));
    for (int count = 0; count < 100; ++count) backoff.after_doubt();
    CHECK(backoff.after_doubt() == std::chrono::hours(1));
}

TEST_CASE("rbd: a process is known by its boot and its start time") {
    const std::string stat = "17 (a) b) S 1 17 17 0 -1 4194560 9 0 0 0 3 4 0 0 20 0 5 0 ";
    CHECK(ceph::process_start("b007\n", stat + "4711 8192 2\n") == "b007+4711");
    CHECK(ceph::process_start("", stat + "4711 8192 2\n").empty());
    CHECK(ceph::process_start("b007\n", stat).empty());
    CHECK(ceph::process_start("b007\n", "").empty());
}

TEST_CASE("rbd: only a whole line records a client") {
    const std::vector<ceph::ClientRecord> records{
        {17, "b007+4711", "[2001:db8::3]:0/28", 7, "vms/old web"}};
    const std::string text = ceph::records_text(records);
    for (std::size_t length = 0; length < text.size(); ++length)
        CHECK(ceph::parse_client_records(text + text.substr(0, length)) == records);
    CHECK(ceph::parse_client_records(text + text).size() == 2);
    CHECK(ceph::parse_client_records("-" + text).empty());
}

}  // namespace inquest::vmguard::rbd_clients_test
