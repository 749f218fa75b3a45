// What `maintenance on` says of the guests that it does not move.
#include "heartbeat/cli/text/move_text.hpp"

#include <doctest/doctest.h>

namespace inquest::cli::unguarded_guests_test {

TEST_CASE("maintenance on: it names the unguarded guests that still run") {
    const Json resources = Json::parse(R"([
        {"id":"qemu/100","vmid":100,"name":"guarded","node":"N2","status":"running"},
        {"id":"qemu/101","vmid":101,"name":"web","node":"N2","status":"running"},
        {"id":"lxc/102","vmid":102,"name":"dns","node":"N2","status":"running"},
        {"id":"qemu/103","vmid":103,"name":"off","node":"N2","status":"stopped"},
        {"id":"qemu/105","vmid":105,"node":"N2","status":"unknown"},
        {"id":"qemu/104","vmid":104,"name":"far","node":"n1","status":"running"}])");
    api::Vms reply;
    reply.vms.emplace_back().name = "100";
    const auto running = proxmox_guests_on(resources, "n2");
    CHECK(unguarded_warning(reply, "n2", 2, running) ==
          "2 unguarded guests keep running on n2: move or stop 101 (web) and 102 (dns) before you "
          "switch the node off");
    CHECK(
        unguarded_warning(reply, "n2", 3, running) ==
        "3 unguarded guests keep running on n2: move or stop them before you switch the node off");
}

TEST_CASE("maintenance on: without an answer of the platform it counts them") {
    const auto running = proxmox_guests_on(Json::parse("", nullptr, false), "n2");
    CHECK(unguarded_warning({}, "n2", 1, running) ==
          "1 unguarded guest keeps running on n2: move or stop it before you switch the node off");
}

}  // namespace inquest::cli::unguarded_guests_test
