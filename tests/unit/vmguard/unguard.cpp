// A VM that is no longer guarded: one node keeps it, and the others remove their definitions.
#include "heartbeat/base/error.hpp"
#include "tests/unit/vmguard/worlds.hpp"

#include <doctest/doctest.h>

namespace inquest::vmguard::unguard_test {
namespace {

void unguard(GuardWorld& node, const std::string& keep_node) {
    node.duty.vms.clear();
    node.duty.lease = {node.now().reading(), 1h};
    node.duty.unguardings = {
        {web, 17, "web", keep_node, keep_node == node.duty.node ? node.xml : ""}};
    node.reconciler.receive(node.duty, node.now());
}

std::optional<Error> hook(GuardWorld& node) {
    return node.reconciler.answer({HookRequest::Operation::prepare, web, node.marked}, node.now());
}

bool is_reported(const GuardWorld& node) {
    return node.reconciler.status(node.now()).unguards_done == std::vector<std::uint64_t>{17};
}

}  // namespace

TEST_CASE("hand back: another node undefines its copy, and refuses it until then") {
    GuardWorld node;
    node.run_state = ListedVm::RunState::off;
    SUBCASE("it knew the VM") { node.say(wire::VmGoal::foreign, 4); }
    SUBCASE("it was away, and its copy has no mark") { node.marked = false; }
    node.settle();
    node.holds = true;
    unguard(node, "n2");
    node.settle();
    REQUIRE(node.done == std::vector{VmAction::undefine});
    node.finish(VmAction::undefine, Error{"cannot save its XML"});
    node.clock += 10s;
    node.settle();
    CHECK(node.done == std::vector{VmAction::undefine, VmAction::undefine});
    CHECK(hook(node) == Error{"it was unguarded, and n2 keeps it"});
    CHECK_FALSE(is_reported(node));
    node.run_state.reset();
    node.finish(VmAction::undefine);
    CHECK(is_reported(node));
}

TEST_CASE("hand back: a copy that runs is left as it is") {
    GuardWorld node;
    node.run_state = ListedVm::RunState::running;
    unguard(node, "n2");
    node.settle();
    CHECK(node.done.empty());
    CHECK_FALSE(is_reported(node));
}

TEST_CASE("hand back: the keeper defines a stopped VM, and only unmarks a running one") {
    for (const bool runs : {false, true}) {
        GuardWorld node;
        if (runs) node.run_state = ListedVm::RunState::running;
        unguard(node, "n1");
        CHECK(hook(node) == Error{"it is being handed back: try again in a moment"});
        node.settle();
        CHECK(node.done == std::vector{VmAction::finish_unguard});
        CHECK(node.last.definition == (runs ? "" : node.xml));
        CHECK(is_reported(node));
        node.marked = false;
        CHECK_FALSE(hook(node));
    }
}

}  // namespace inquest::vmguard::unguard_test
