// Every phase of a VM with every event, against the table in vmguard/rules/README.md.
#include "tests/unit/vmguard/worlds.hpp"
#include "vmguard/rules/vm_phase.hpp"

#include <doctest/doctest.h>

#include <cxxabi.h>
#include <fstream>
#include <map>
#include <sstream>

namespace inquest::vmguard::phases_test {
namespace {

template <typename Variant>
std::string name_of(const Variant& value) {
    const std::type_info& type =
        std::visit([](const auto& one) -> const std::type_info& { return typeid(one); }, value);
    const std::unique_ptr<char, decltype(&std::free)> full(
        abi::__cxa_demangle(type.name(), nullptr, nullptr, nullptr), std::free);
    const std::string name = full.get();
    return name.substr(name.rfind(':') + 1);
}

template <typename... Ones>
std::vector<std::variant<Ones...>> all_of(const std::variant<Ones...>&) {
    return {Ones{}...};
}

std::vector<std::string> split(const std::string& text, char separator) {
    std::vector<std::string> parts;
    std::istringstream stream(text);
    for (std::string part; std::getline(stream >> std::ws, part, separator);)
        parts.push_back(part.substr(0, part.find_last_not_of(' ') + 1));
    return parts;
}

using Table = std::map<std::pair<std::string, std::string>, std::string>;

Table documented() {
    Table table;
    std::ifstream readme(RULES_README);
    std::string line;
    while (std::getline(readme, line) && !line.starts_with("| phase |")) continue;
    std::getline(readme, line);
    while (std::getline(readme, line) && line.starts_with('|')) {
        const std::vector<std::string> cells = split(line.substr(1), '|');
        for (const std::string& phase : split(cells.at(0), ',')) {
            for (const std::string& event : split(cells.at(1), ','))
                table[{phase, event}] = cells.at(2);
        }
    }
    return table;
}

TEST_CASE("phases: the README's table has exactly the transitions of the code") {
    Table table = documented();
    REQUIRE(table.size() > 40);
    for (const Phase& from : all_of(Phase())) {
        for (const VmEvent& event : all_of(VmEvent())) {
            CAPTURE(name_of(from));
            CAPTURE(name_of(event));
            auto row = table.extract({name_of(from), name_of(event)});
            CHECK(name_of(next_phase(from, event)) == (row ? row.mapped() : name_of(from)));
        }
    }
    CHECK_MESSAGE(table.empty(), "it names no phase or event that does not exist");
}

TEST_CASE(
    "phases: in none does a VM start without its ownership and a lease, or end while it is to "
    "run") {
    for (const Phase& from : all_of(Phase())) {
        for (std::size_t goal = 0; goal < wire::vm_goals; ++goal) {
            for (const bool is_leased : {true, false}) {
                CAPTURE(name_of(from));
                CAPTURE(goal);
                LocalVm vm{.uuid = web,
                           .desired = wire::DesiredVm{.goal = static_cast<wire::VmGoal>(goal),
                                                      .ownership_index = 4}};
                vm.text.complete = true;
                vm.listed_at = at(1s);
                vm.record = VmRecord{4, RecordedState::started};
                vm.phase = from;
                const HostContext host{.driver = libvirt_xml(), .now = at(2s), .leased = is_leased};
                const bool may_start = is_leased && vm.desired->goal == wire::VmGoal::run;
                CHECK((may_start || decide(vm, host).action != VmAction::start));
                vm.actual =
                    ListedVm{.uuid = web, .run_state = ListedVm::RunState::running, .marked = true};
                const auto action = decide(vm, host).action;
                CHECK(
                    (!may_start || (action != VmAction::destroy && action != VmAction::shut_down)));
            }
        }
    }
}

}  // namespace
}  // namespace inquest::vmguard::phases_test
