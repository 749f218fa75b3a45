#include "heartbeat/cli/setup/plan/token_choices.hpp"

#include "heartbeat/cli/setup/plan/plan_options.hpp"

#include <array>
#include <map>

namespace inquest::cli::setup {
namespace {

struct TokenChoice {
    const char* key;
    char yes;
    char no;
};

constexpr std::array token_choices{
    TokenChoice{"announce_panics", 'P', 'p'},
    TokenChoice{"trust_watchdog", 'W', 'w'},
    TokenChoice{"forbid_sleep", 'S', 's'},
    TokenChoice{"live_migration", 'M', 'm'},
    TokenChoice{"guard_by_tag", 'T', 't'},
    TokenChoice{"proxmox_page", 'H', 'h'},
    TokenChoice{"ceph", 'C', 'c'},
};

}  // namespace

std::string note_of_choices(const Plan& plan) {
    std::map<std::string, bool> chosen;
    for (const Option& option : options_of(plan)) chosen[option.key] = option.is_on;
    // A mux that is trusted already has no option.
    const Watchdog& own = plan.nodes.front().watchdog;
    if (own.name == "watchdog-mux" && own.counts) chosen["trust_watchdog"] = true;
    std::string note;
    for (const TokenChoice& choice : token_choices) {
        if (chosen.contains(choice.key)) note += chosen.at(choice.key) ? choice.yes : choice.no;
    }
    return note;
}

void adopt_choices(Plan& plan, std::string_view note) {
    for (const TokenChoice& choice : token_choices) {
        if (note.find(choice.yes) != std::string_view::npos) plan.choices[choice.key] = true;
        if (note.find(choice.no) != std::string_view::npos) plan.choices[choice.key] = false;
    }
}

}  // namespace inquest::cli::setup
