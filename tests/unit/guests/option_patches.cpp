// A change of a VM's options is a patch, and the ledger loses none.
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/guests/vm_requests.hpp"
#include "heartbeat/vm_options/patch.hpp"
#include "heartbeat/wire/bus/cluster_codec.hpp"
#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace inquest::guests::patch_test {
namespace {

using namespace inquest::test;
using vm_options::Texts;

/// No value is a default.
Texts every_option() {
    return {{"priority", "7"},
            {"group", "front"},
            {"nodes", "n1,n2"},
            {"on_isolation", "stop"},
            {"max_restarts", "5/2h"},
            {"probe", "192.0.2.80"},
            {"shutdown_timeout", "1500ms"},
            {"on_shutdown", "stay-off"},
            {"migration_timeout", "5m"},
            {"on_storage_loss", "report"},
            {"on_network_loss", "report"},
            {"health", "agent"},
            {"health_timeout", "90s"},
            {"after", "vm2"},
            {"after_delay", "1s"},
            {"after_timeout", "10m"},
            {"prefer", "n2,n1"},
            {"failback", "on"},
            {"spread", "web"},
            {"together", "shop"}};
}

wire::VmGuardChange patch(const Texts& texts) {
    return {.vm = "vm1", .keeps_definition = true, .patch = texts};
}

struct TwoVms : VmsTold {
    TwoVms() {
        accept(guarded(1));
        accept(guarded(2));
    }
    /// Commits the parts, and returns the last entry.
    ClusterEntry::Body prepare(const wire::VmGuardChange& change,
                               const wire::VmLookupResult* found = nullptr) {
        for (;;) {
            const VmAnswer next = entry_for(change, told.state, {id(1), Incarnation(4), 40}, found);
            REQUIRE(next.has_value());
            if (!next->more) return next->body;
            accept(next->body);
        }
    }
    void set(const Texts& typed) { accept(prepare(patch(typed))); }
    Texts texts() const { return vm_options::texts_of(told.state, vm(1)); }
};

wire::VmLookupResult lookup(int vm) {
    wire::VmLookupResult found;
    found.uuid = uuid(vm);
    found.memory_mib = 1024;
    found.vcpus = 1;
    found.definition = "<domain/>";
    return found;
}

TEST_CASE("patches: each option is set, read and unset") {
    REQUIRE(every_option().size() == vm_options::all_options().size());
    TwoVms now;
    now.set(every_option());
    CHECK(now.texts() == every_option());
    CHECK(service_options(now.vm(1).settings).health_timeout == std::chrono::seconds(90));
    now.set({{"spread", "none"}});
    CHECK(now.texts().size() == every_option().size() - 1);
    now.set(vm_options::full_patch({}));
    CHECK(now.vm(1).settings == vm_settings());
    CHECK(now.texts().empty());
}

TEST_CASE("patches: a stricter restart limit stops no VM for its earlier failures") {
    TwoVms cluster;
    cluster.told.state.vms.vm(uuid(1))->failures.resize(2);
    cluster.set({{"max_restarts", "2/1h"}});
    cluster.set({{"max_restarts", "1/1h"}, {"priority", "7"}});
    CHECK(cluster.vm(1).settings.restarts.most == 1);
    CHECK(cluster.vm(1).settings.priority == 7);
    CHECK_FALSE(has_given_up(cluster.vm(1)));
}

TEST_CASE("patches: a change of any option makes an entry stale, and its repetition keeps both") {
    for (const auto& option : every_option()) {
        CAPTURE(option.first);
        TwoVms cluster;
        cluster.set({{"prefer", "n1"}});
        const std::string other = option.first == "priority" ? "group" : "priority";
        const ClusterEntry::Body late = cluster.prepare(patch({{other, "9"}}));
        cluster.set({option});
        CHECK(cluster.tell(late) == "stale-settings");
        cluster.set({{other, "9"}});
        CHECK(cluster.texts()[option.first] == option.second);
        CHECK(cluster.texts()[other] == "9");
    }
}

TEST_CASE("patches: the second of two that guard a new VM is stale") {
    TwoVms cluster;
    const wire::VmLookupResult found = lookup(3);
    const auto late = cluster.prepare({.vm = "vm3", .patch = Texts()}, &found);
    cluster.accept(cluster.prepare({.vm = "vm3", .patch = Texts{{"priority", "7"}}}, &found));
    CHECK(cluster.tell(late) == "stale-settings");
}

TEST_CASE("patches: a definition that the owner reports meanwhile stays") {
    TwoVms cluster;
    cluster.accept(given(1, 1));
    const wire::VmLookupResult found = lookup(1);
    const wire::VmGuardChange change{
        .vm = "vm1",
        .patch = Texts{{"priority", "7"}},
        .seen_definition = fmt::format("{:016x}", cluster.vm(1).settings.definition.digest())};
    const auto late = cluster.prepare(change, &found);
    const VmRedefined newer{uuid(1), id(1), Incarnation(4), 1, 2048, 1, VmDefinition("<domain />"),
                            {}};
    cluster.accept(std::get<DefinitionPart>(next_to_redefine(cluster.vms(), newer)));
    cluster.accept(newer);
    CHECK(cluster.tell(late) == "stale-settings");
    cluster.accept(cluster.prepare(change, &found));
    CHECK(cluster.vm(1).settings.definition == newer.definition);
    CHECK(cluster.vm(1).settings.priority == 7);
}

TEST_CASE("patches: a stored log below level 4 takes no basis and no restart for a lost uplink") {
    VmsTold old(3, 3);
    old.accept(guarded(1));
    CHECK(old.tell(TwoVms().prepare(patch({{"priority", "7"}}))) == "old-level");
    TwoVms().set({{"on_network_loss", "recover"}});
    for (const ClusterEntry::Body& body : std::vector<ClusterEntry::Body>{
             RecoveryPolicySet{{.on_network_loss = OnNetworkLoss::recover}},
             RecoveryPolicySet{{.mend_bonds = true}},
             VmMoveOrdered{uuid(1), 1, {MoveCause::network, id(1), id(2), 0}, true}}) {
        CHECK(old.tell(body) == "old-level");
        CHECK(wire::decode_entry(wire::encode(entry(body))).value() == entry(body));
    }
}

TEST_CASE("patches: the largest entry still fits with its basis") {
    VmGuarded request = guarded(1);
    request.name = request.settings.group = std::string(name_bytes_max, 'v');
    request.settings.allowed.assign(members_max, id(1));
    request.settings.probes.assign(probe_addresses_max, std::string(address_bytes_max, 'a'));
    request.settings.disks.resize(inline_disks_max);
    request.running = VmGuarded::Running{id(1), Incarnation(4)};
    request.based_on = 1;
    CHECK(std::holds_alternative<DefinitionPart>(next_to_guard(TwoVms().vms(), request)));
    request.settings.disks.pop_back();
    const auto bytes = wire::encode(entry(request));
    CHECK(bytes.size() <= wire::entry_bytes_max);
    CHECK(std::get<VmGuarded>(wire::decode_entry(bytes).value().body) == request);
}

TEST_CASE("patches: the rules see the options that were not typed") {
    TwoVms cluster;
    cluster.set(every_option());
    const auto why = [&](const std::string& name, const std::string& text) {
        const VmAnswer answer = entry_for(patch({{name, text}}), cluster.told.state, {}, nullptr);
        return answer ? "" : answer.error().why;
    };
    CHECK(why("prefer", "none") == "--failback needs preferred nodes");
    CHECK(why("prefer", "n3") == "--prefer n3 is not among its --nodes");
    CHECK(why("spread", "shop") == "--together names the same group as --spread");
    CHECK(why("after_timeout", "1s") == "--after-delay is not shorter than 1s");
    CHECK(why("after", "vm1") == "--after makes a cycle (vm1 after vm1)");
    CHECK(why("colour", "red") == "--colour is unknown to inquestd");
    CHECK(why("nodes", "n3").empty());
}

TEST_CASE("patches: a file asks only for what differs") {
    const vm_options::Chosen before{{"priority", {"7"}}, {"group", {"a"}}};
    CHECK(vm_options::patch_between(before, {{"group", {"a"}}}) == Texts{{"priority", "0"}});
}

}  // namespace
}  // namespace inquest::guests::patch_test
