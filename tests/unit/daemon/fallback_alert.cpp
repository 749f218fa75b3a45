#include "heartbeat/base/service/local_socket.hpp"
#include "heartbeat/daemon/clients/fencing.hpp"
#include "tests/unit/reboot_reason/files.hpp"

#include <doctest/doctest.h>

namespace inquest::daemon::fallback_alert_test {

TEST_CASE("alerts: one that no daemon takes is a failed step until inquest-notifyd takes one") {
    const reboot_reason::Folder run;
    const auto failures = [&] { return files::failed_steps_of(run.path(), "inquestd"); };
    boost::asio::io_context io;
    Journal journal;
    const ClusterState state{};
    Fencing fencing(io, run.path() / "fenced.sock", journal, state, {});
    fencing.notify("/bin/true", {});
    io.poll();
    REQUIRE(failures().size() == 1);
    CHECK(failures()[0].what == "could not deliver an alert");
    CHECK(failures()[0].cause.starts_with("delivery to /bin/true failed: inquest-fenced is not"));

    const Descriptor notifier = service::listening_socket(run.path() / "notify.sock", "test");
    fencing.notify("/bin/true", {});
    CHECK(failures().empty());
}

}  // namespace inquest::daemon::fallback_alert_test
