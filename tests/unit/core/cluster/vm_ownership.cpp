// The owner of a guarded VM: which entries are accepted, and above all what ends an ownership.
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

#include <functional>
#include <string_view>

namespace inquest::test::vm_ownership_test {
namespace {

ClusterEntry said_by(MemberId member, ClusterEntry::Body body) {
    ClusterEntry said = entry(std::move(body));
    said.asked_by = member;
    return said;
}

TEST_CASE("guest rules: to whom a VM is given") {
    struct Row {
        const char* why;
        std::function<void(VmsTold&, VmAssigned&)> change;
        std::string_view outcome;
    };
    const auto keep_running = [](VmsTold& guests) {
        VmGuarded said = guarded(1);
        said.settings.on_isolation = OnIsolation::keep_running;
        guests.accept(said);
    };
    const Row rows[] = {
        {"a member that enforces", [](VmsTold&, VmAssigned&) {}, "accepted"},
        {"a VM that nobody guards", [](VmsTold&, VmAssigned& said) { said.uuid = uuid(9); },
         "no-vm"},
        {"under an epoch that was", [](VmsTold&, VmAssigned& said) { said.epoch = 0; },
         "old-epoch"},
        {"under one that leaves a gap", [](VmsTold&, VmAssigned& said) { said.epoch = 2; },
         "old-epoch"},
        {"who is no member", [](VmsTold&, VmAssigned& said) { said.member = id(9); }, "no-member"},
        {"who has not joined",
         [](VmsTold& guests, VmAssigned& said) {
             guests.told.accept(Invited{newcomer(4)});
             said.member = id(4);
         },
         "no-member"},
        {"an older boot", [](VmsTold&, VmAssigned& said) { said.incarnation = Incarnation(3); },
         "old-incarnation"},
        {"one that has not begun",
         [](VmsTold&, VmAssigned& said) { said.incarnation = Incarnation(5); }, "old-incarnation"},
        {"a condemned boot", [](VmsTold& guests, VmAssigned&) { condemn(guests.told); },
         "condemned"},
        {"whom somebody works on",
         [](VmsTold& guests, VmAssigned&) {
             guests.told.accept(MaintenanceSet{id(3), Maintenance::on});
         },
         "in-maintenance"},
        {"a node that it may not run on",
         [](VmsTold& guests, VmAssigned&) {
             VmGuarded said = guarded(1);
             said.settings.allowed = {id(1), id(2)};
             guests.accept(said);
         },
         "not-allowed"},
        {"a boot that has not said that it enforces",
         [](VmsTold& guests, VmAssigned& said) {
             guests.told.accept(IncarnationBegun{id(3), Incarnation(5), 41U});
             said.incarnation = Incarnation(5);
         },
         "no-terms"},
        {"a VM that is to stay stopped",
         [](VmsTold& guests, VmAssigned&) {
             guests.accept(VmTargetSet{uuid(1), TargetRole::stopped});
         },
         "not-wanted"},
        {"the cluster only observes",
         [](VmsTold& guests, VmAssigned&) { guests.told.accept(ArmedSet{Armed::no}); },
         "not-armed"},
        {"keep-running, and nothing switches the node off",
         [&](VmsTold& guests, VmAssigned&) { keep_running(guests); }, "unconfirmed"},
        {"keep-running, and a device confirms it",
         [&](VmsTold& guests, VmAssigned&) {
             keep_running(guests);
             guests.told.accept(FencePlanSet{id(3), plan({"bmc-n3"})});
         },
         "accepted"},
        {"keep-running, and its own reset is a proof too",
         [&](VmsTold& guests, VmAssigned&) {
             keep_running(guests);
             guests.told.accept(FencePlanSet{id(3), plan({"bmc-n3", "self"})});
         },
         "unconfirmed"},
        {"keep-running, and a person's word is a proof too",
         [&](VmsTold& guests, VmAssigned&) {
             keep_running(guests);
             guests.told.accept(FencePlanSet{id(3), plan({"bmc-n3", "operator"})});
         },
         "unconfirmed"},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        VmsTold guests;
        guests.accept(guarded(1));
        VmAssigned said = given(1, 3);
        row.change(guests, said);
        guests.told.state.vms.list.front().is_started_early = true;  // a refusal must keep it
        const GuardedVms before = guests.told.state.vms;
        CHECK(guests.tell(said) == row.outcome);
        CHECK((guests.told.state.vms != before) == (row.outcome == "accepted"));
        CHECK(guests.vm(1).owner.has_value() == (row.outcome == "accepted"));
        CHECK(guests.vm(1).epoch == (row.outcome == "accepted" ? 1 : 0));
    }
}

TEST_CASE("guest rules: a witness owns nothing") {
    VmsTold guests;
    AgreedMember witness = newcomer(4);
    witness.role = Role::witness;
    guests.told.accept(Invited{witness});
    guests.told.accept(Joined{id(4), secret_of(4)});
    guests.told.accept(IncarnationBegun{id(4), Incarnation(4), 40U});
    guests.enforce(4);
    guests.accept(guarded(1));
    CHECK(guests.tell(given(1, 4)) == "not-allowed");
}

TEST_CASE("guest rules: what ends an ownership, and what does not") {
    struct Row {
        const char* why;
        std::function<void(VmsTold&)> happens;
        bool owned;
    };
    const auto condemned = [](VmsTold& guests) { condemn(guests.told); };
    const auto word_given = [](VmsTold& guests) {
        condemn(guests.told);
        guests.told.accept(ConfirmedOff{id(3), condemnation(guests.told).index, "alice"});
    };
    const Row rows[] = {
        {"nothing has happened", [](VmsTold&) {}, true},
        {"a condemnation proves nothing", condemned, true},
        {"a person's word does", word_given, false},
        {"no more, when the boot was heard after it",
         [&](VmsTold& guests) {
             word_given(guests);
             guests.told.accept(Acquitted{id(3), condemnation(guests.told).index});
         },
         true},
        {"the condemned node says that it has no guests",
         [](VmsTold& guests) {
             condemn(guests.told);
             guests.told.accept(NoVmsDeclared{id(3), condemnation(guests.told).index});
         },
         false},
        {"a device has switched it off",
         [](VmsTold& guests) {
             guests.told.accept(FencePlanSet{id(3), plan({"bmc-n3"})});
             condemn(guests.told);
             guests.told.accept(begin(guests.told, 0, {id(1)}));
             guests.told.accept(answer(guests.told, 0, id(1)));
             check_silence(guests.told);
         },
         false},
        {"a device has failed to",
         [](VmsTold& guests) {
             guests.told.accept(FencePlanSet{id(3), plan({"bmc-n3"})});
             condemn(guests.told);
             guests.told.accept(begin(guests.told, 0, {id(1)}));
             guests.told.accept(answer(guests.told, 0, id(1), FenceStatus::failed));
         },
         true},
        {"another kernel runs there",
         [](VmsTold& guests) {
             guests.told.accept(IncarnationBegun{id(3), Incarnation(5), 41U});
         },
         false},
        {"the same kernel under a new number may run it still",
         [](VmsTold& guests) {
             guests.told.accept(IncarnationBegun{id(3), Incarnation(5), 40U});
         },
         true},
        {"and a receipt for the new number is none for the old one",
         [](VmsTold& guests) {
             guests.told.accept(IncarnationBegun{id(3), Incarnation(5), 40U});
             VoterSet testifiers;
             for (const int number : {1, 2}) testifiers.push_back(id(number));
             guests.told.accept(Condemned{.member = id(3),
                                          .incarnation = Incarnation(5),
                                          .silence = 3s,
                                          .testifiers = testifiers});
             guests.told.accept(ConfirmedOff{id(3), condemnation(guests.told).index, "alice"});
         },
         true},
        {"another member's receipt",
         [](VmsTold& guests) {
             condemn(guests.told, 2);
             guests.told.accept(ConfirmedOff{id(2), condemnation(guests.told, 2).index, "alice"});
         },
         true},
        {"its owner cannot even be removed",
         [](VmsTold& guests) {
             CHECK(guests.tell(Removed{id(3), key(2)}) == "owned");
         },
         true},
        {"who was proven off, and is no member any more",
         [&](VmsTold& guests) {
             word_given(guests);
             guests.told.accept(Removed{id(3), key(2)});
         },
         false},
        {"the others were given up for lost, and seen off",
         [](VmsTold& guests) {
             guests.told.accept(Recovered{2, id(1), key(2), "alice", 1000});
         },
         false},
        {"maintenance",
         [](VmsTold& guests) {
             guests.told.accept(MaintenanceSet{id(3), Maintenance::on});
         },
         true},
        {"nobody wants it any more",
         [](VmsTold& guests) {
             guests.accept(VmTargetSet{uuid(1), TargetRole::stopped});
         },
         true},
        {"its start has failed", [](VmsTold& guests) { guests.accept(failed(1, 3, 1000)); }, true},
        {"its owner's own release", [](VmsTold& guests) { guests.accept(released(1, 3)); }, false},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        VmsTold guests = owned_by_n3();
        row.happens(guests);
        CHECK(guests.owned() == row.owned);
        CHECK(owns_any(guests.told.state, id(3)) == row.owned);
        CHECK_FALSE(owns_any(guests.told.state, id(1)));
        CHECK((guests.tell(VmUnguarded{uuid(1)}) == "owned") == row.owned);
    }
}

TEST_CASE("guest rules: an owned VM is given to nobody, and after its proof to one alone") {
    VmsTold guests = owned_by_n3();
    CHECK(guests.tell(given(1, 1, 2)) == "owned");
    condemn(guests.told);
    CHECK(guests.tell(given(1, 1, 2)) == "owned");
    guests.told.accept(ConfirmedOff{id(3), condemnation(guests.told).index, "alice"});
    guests.accept(given(1, 1, 2));
    CHECK(guests.tell(given(1, 2, 2)) == "owned");
    CHECK(guests.tell(given(1, 2, 3)) == "owned");
    // What the former owner says comes too late to end what is another's.
    CHECK(guests.tell(released(1, 3)) == "not-owner");
    CHECK(guests.owned());
}

TEST_CASE("guest rules: whose release counts") {
    struct Row {
        const char* why;
        VmReleased said;
        MemberId said_by;
        std::string_view outcome;
    };
    const Row rows[] = {
        {"the owner's", released(1, 3), id(3), "accepted"},
        {"of a VM that nobody guards", released(2, 3), id(3), "no-vm"},
        {"another's word about it", released(1, 3), id(1), "malformed"},
        {"another member", released(1, 1), id(1), "not-owner"},
        {"another boot", released(1, 3, 1, 5), id(3), "not-owner"},
        {"another epoch", released(1, 3, 2), id(3), "not-owner"},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        VmsTold guests = owned_by_n3();
        CHECK(word(guests.told.tell(said_by(row.said_by, row.said))) == row.outcome);
        CHECK(guests.owned() == (row.outcome != "accepted"));
        const VmFailed failure{row.said.uuid,  row.said.member,          row.said.incarnation,
                               row.said.epoch, VmFailure::What::crashed, 1000};
        VmsTold others = owned_by_n3();
        CHECK(word(others.told.tell(said_by(row.said_by, failure))) == row.outcome);
        CHECK(others.vm(1).failures.empty() == (row.outcome != "accepted"));
    }
}

TEST_CASE("guest rules: a proof outlives the condemnation that it belongs to") {
    VmsTold guests = owned_by_n3();
    guests.accept(guarded(2));
    guests.accept(given(2, 1));
    condemn(guests.told);
    CHECK(guests.owned());
    guests.told.accept(NoVmsDeclared{id(3), condemnation(guests.told).index});
    guests.told.accept(IncarnationBegun{id(3), Incarnation(5), 40U});
    CHECK_FALSE(guests.owned());
    CHECK(guests.owned(2));
    CHECK(guests.vm(1).epoch == 1);
}

TEST_CASE("guest rules: what its owner goes by stays as it is while there is one") {
    VmsTold guests = owned_by_n3();
    VmGuarded said = guarded(1);
    said.settings.on_isolation = OnIsolation::pause;
    CHECK(guests.tell(said) == "owned");
    said.settings.on_isolation = OnIsolation::automatic;
    said.settings.priority = 9;
    guests.accept(said);
    guests.accept(released(1, 3));
    said.settings.on_isolation = OnIsolation::pause;
    guests.accept(said);
    CHECK(guests.vm(1).epoch == 1);
}

TEST_CASE("guest rules: whose guest runs already owns it") {
    struct Row {
        const char* why;
        std::function<void(VmsTold&)> before;
        VmGuarded::Running running;
        std::string_view outcome;
    };
    const auto nothing = [](VmsTold&) {};
    const Row rows[] = {
        {"the boot that says so", nothing, {id(3), Incarnation(4)}, "accepted"},
        {"an older one", nothing, {id(3), Incarnation(3)}, "old-incarnation"},
        {"the cluster only observes",
         [](VmsTold& guests) { guests.told.accept(ArmedSet{Armed::no}); },
         {id(3), Incarnation(4)},
         "not-armed"},
        {"it is guarded already, and nobody owns it",
         [](VmsTold& guests) { guests.accept(guarded(1)); },
         {id(3), Incarnation(4)},
         "accepted"},
        {"another one owns it",
         [](VmsTold& guests) {
             guests.accept(guarded(1));
             guests.accept(given(1, 1));
         },
         {id(3), Incarnation(4)},
         "already"},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        VmsTold guests;
        row.before(guests);
        VmGuarded said = guarded(1);
        const auto next = next_to_guard(guests.vms(), said);
        if (const auto* part = std::get_if<DefinitionPart>(&next)) guests.told.accept(*part);
        said.running = row.running;
        CHECK(word(guests.told.tell(said_by(id(1), said))) == "malformed");
        CHECK(word(guests.told.tell(said_by(id(3), said))) == row.outcome);
        if (row.outcome != "accepted") continue;
        CHECK(guests.vm(1).owner->member == id(3));
        CHECK(guests.vm(1).owner->index == guests.told.state.index);
        CHECK(guests.vm(1).epoch == 1);
        CHECK(guests.vm(1).target_role == TargetRole::running);
    }
}

TEST_CASE("guest rules: an owner may let its guest go on as nobody's") {
    VmsTold guests = owned_by_n3();
    const VmUnguarded said{uuid(1), id(3)};
    CHECK(word(guests.told.tell(said_by(id(1), said))) == "malformed");
    CHECK(word(guests.told.tell(said_by(id(1), VmUnguarded{uuid(1), id(1)}))) == "owned");
    CHECK(word(guests.told.tell(said_by(id(3), said))) == "accepted");
    CHECK(guests.vms().list.empty());
}

TEST_CASE("guest rules: a guest that keeps running holds its node's fence plan") {
    VmsTold guests;
    guests.told.accept(FencePlanSet{id(3), plan({"bmc-n3"})});
    VmGuarded said = guarded(1);
    said.settings.on_isolation = OnIsolation::keep_running;
    guests.accept(said);
    guests.accept(given(1, 3));
    CHECK(guests.tell(FencePlanSet{id(3), plan({"bmc-n3", "self"})}) == "unconfirmed");
    CHECK(guests.tell(FencePlanSet{id(3), plan({})}) == "unconfirmed");
    guests.accept(ClusterEntry::Body(FencePlanSet{id(3), plan({"bmc-n3", "san"})}));
    guests.accept(released(1, 3));
    guests.accept(ClusterEntry::Body(FencePlanSet{id(3), plan({"self"})}));
}

}  // namespace
}  // namespace inquest::test::vm_ownership_test
