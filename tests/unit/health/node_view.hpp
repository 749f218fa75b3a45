// The replies of one node of a healthy, armed cluster of three, in which n3 runs the VM 101.
#pragma once

#include "heartbeat/base/wall/wall.hpp"
#include "heartbeat/health/assess.hpp"
#include "heartbeat/health/code.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace inquest::health::test {

struct NodeView {
    api::Status status{.level = supported_level,
                       .cluster = "prod",
                       .quorate = true,
                       .votes_together = 3,
                       .votes_needed = 2,
                       .voters = 3,
                       .coordinator = "n1",
                       .armed = true,
                       .ledger = true,
                       .lease_remaining = 29s};
    api::Vms vms;
    api::Paths paths;
    api::Findings findings;
    Wall now = *parse_wall("2027-01-01T10:00:00Z");

    explicit NodeView(const std::string& self = "n1") {
        using Fault = api::ForecastFault;
        status.node = self;
        status.matrix.path_faults.emplace();
        for (const char* name : {"n1", "n2", "n3"}) {
            if (name != self)
                status.peers.push_back({.name = name,
                                        .standing = api::Standing::joined,
                                        .votes = true,
                                        .verdict = Verdict::alive,
                                        .paths = {{.name = "lan-a", .age = 50ms}}});
            status.fenceable.push_back({name, FenceReadiness::ready});
            vms.rooms.push_back({.node = name, .ready = true, .enforces = true});
            vms.forecast.push_back(
                {.node = name,
                 .faults = {{Fault::hang, 14, "", 13s}, {Fault::power_and_bmc, 172, "", 171s}}});
        }
        status.fence = {{.node = "n3", .device = "bmc-n3", .from = "n1", .ready = true, .age = 9s}};
        status.vms = {
            {.name = "101", .owner = "n3", .state = api::VmState::running, .guest_name = "web"}};
        vms.vms = {api::Vm{status.vms[0]}};
        vms.vms[0].fits = {"n1", "n2", "n3"};
        paths.paths = {{.name = "lan-a",
                        .local = {.address = "192.0.2.1", .good = true},
                        .peers = {{.name = "n3", .state = PathState::fresh}}}};
    }

    api::Peer& n3() { return status.peers.back(); }
    api::BriefVm& vm() { return status.vms.front(); }

    void strand_vm() {
        vms.rooms.back().stranded = {"101"};
        vms.vms[0].fits = {"n3"};
    }

    void fail_start_on_n2() {
        vms.vms[0].failures.push_back(
            {.what = VmFailure::What::start_failed, .node = "n2", .time = wall_phrase(now)});
    }

    void lose_n3(Duration silence) {
        n3().verdict = Verdict::lost;
        n3().paths[0].age = silence;
        n3().condemned = api::CondemnedState{.fencing = "bmc-n3 is being run by n1"};
        vm().state = api::VmState::unknown;
        vms.rooms.back().ready = false;
    }

    /// Lets time pass, assesses, and keeps the onsets as inquestd does.
    Assessment after(Duration length = {}) {
        status.time = wall_text(now += length);
        Assessment result = assess({status, vms, paths, findings});
        findings.onsets = result.report.onsets;
        return result;
    }
};

inline std::string codes_of(const std::vector<api::Item>& items) {
    std::string codes;
    for (const api::Item& item : items) codes += (codes.empty() ? "" : " ") + item.code;
    return codes;
}

inline bool has(const std::string& text, std::string_view part) {
    return text.find(part) != std::string::npos;
}

}  // namespace inquest::health::test
