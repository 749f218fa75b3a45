// inquest vm apply, export: the guarded VMs as a file.
//
// Steps of `apply`: 1. read the file; 2. find its VMs; 3. check all of it, and plan; 4. have each
// change agreed on; 5. wait for the starts. A second run plans only what is still missing.
#include "heartbeat/api/vms.hpp"
#include "heartbeat/cli/client/confirming.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/cli/commands/vm_inventory.hpp"
#include "heartbeat/cli/commands/vm_steps.hpp"
#include "heartbeat/cli/vm_file/diff.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/vm_options/patch.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <optional>
#include <string>
#include <unistd.h>
#include <utility>

namespace inquest::cli {
namespace {

constexpr const char* nothing_applied = "nothing was changed";

/// Reads pipes too, and stops one byte beyond the limit.
tl::expected<vm_file::Vms, config::Complaints> read_vm_file(const std::string& path) {
    std::FILE* const file = path == "-" ? stdin : std::fopen(path.c_str(), "re");
    std::string text(vm_file::file_bytes_max + 1, '\0');
    if (file != nullptr) text.resize(std::fread(text.data(), 1, text.size(), file));
    const int error = file == nullptr || std::ferror(file) != 0 ? errno : 0;
    if (file != nullptr && file != stdin) std::fclose(file);
    if (error == 0) return vm_file::parse(text);
    return tl::unexpected(config::Complaints{
        {config::Severity::error, "", 0, "", "cannot be read", std::strerror(error)}});
}

wire::Exit refuse_vm_file(const std::string& path, config::Complaints complaints) {
    constexpr std::size_t shown_max = 20;
    config::sort_by_place(complaints);
    for (std::size_t i = 0; i < std::min(complaints.size(), shown_max); ++i) {
        complaints[i].file = path == "-" ? "standard input" : path;
        const std::string remedy = std::exchange(complaints[i].remedy, "");
        refused(to_string(complaints[i]), "", remedy);
    }
    if (complaints.size() > shown_max)
        say(fmt::format("and {} more errors\n", complaints.size() - shown_max));
    return wire::Exit::failed;
}

std::string unlisted_text(vm_file::Values names, const api::Vms& vms) {
    constexpr std::size_t named_max = 8;
    const std::size_t count = names.size();
    names.resize(std::min(count, named_max));
    for (std::string& name : names) name = vm_label(vms, name);
    if (count > named_max) names.push_back(fmt::format("{} more", count - named_max));
    return listing(names) + (count == 1 ? " is" : " are") + " guarded, and not in the file";
}

/// A file that was cut off looks like one from which VMs were removed, so only the user can tell.
bool confirm_unlisted(const Command& command, const vm_file::Plan& plan, const api::Vms& vms) {
    constexpr const char* remedy = "add --prune to unguard such VMs, or --keep-unlisted";
    if (plan.unlisted.empty() || command.vm.prune) return true;
    const std::string fact = unlisted_text(plan.unlisted, vms);
    if (command.vm.keep_unlisted || command.vm.check) {
        say("note: " + fact + (command.vm.keep_unlisted ? "" : std::string("; ") + remedy) + "\n");
        return true;
    }
    const bool can_ask =
        !command.json && ::isatty(STDIN_FILENO) == 1 && ::isatty(STDERR_FILENO) == 1;
    if (can_ask && may_go_on(fact + ". Unguard? Running guests keep running.")) return true;
    refused(nothing_applied, fact, remedy);
    return false;
}

Or<Agreed> submit_step(const Command& command, const vm_file::Step& step) {
    switch (step.action) {
        case vm_file::Action::guard:
            return guard_new_vm(command, step.after.options, step.after.get("state") == "started");
        case vm_file::Action::change:
            return set_vm_options(command, step.before.options, step.after.options);
        case vm_file::Action::start: return request_vm_state(command, Awaited::State::runs);
        case vm_file::Action::stop: return request_vm_state(command, Awaited::State::stopped);
        case vm_file::Action::unguard: break;
    }
    return unguard_vm(command);
}

/// Stops at the first failure. Afterwards the plan has only the steps that changed something.
std::optional<wire::ErrorReply> execute_plan(Command command, vm_file::Plan& plan, bool is_armed) {
    for (const vm_file::Step& step : std::exchange(plan.steps, {})) {
        command.vm.name = step.after.name;
        const Or<Agreed> agreed = submit_step(command, step);
        if (!agreed) return agreed.error();
        if (agreed->news == Agreed::News::yes) plan.steps.push_back(step);
        if (step.action != vm_file::Action::stop) continue;
        if (const auto done = await_vm_state(command, Awaited::State::stopped); !done)
            return done.error();
    }
    for (const vm_file::Step& step : plan.steps) {
        if (step.action != vm_file::Action::start) continue;
        command.vm.name = step.after.name;
        if (!is_armed)
            say("note: " + command.vm.name + " may not start before `inquest arm`\n");
        else if (const auto done = await_vm_state(command, Awaited::State::runs); !done)
            return done.error();
    }
    return std::nullopt;
}

void warn_about_new_vms(const Command& command, const vm_file::Plan& plan) {
    if (std::ranges::count(plan.steps, vm_file::Action::guard, &vm_file::Step::action) == 0) return;
    if (const auto vms = api::ask<api::Vms>(command.run)) say(reserve_warning(*vms));
}

}  // namespace

wire::Exit run_vm_apply(const Command& command) {
    const VmOptions& typed = command.vm;
    auto declared = read_vm_file(typed.file);
    if (!declared) return refuse_vm_file(typed.file, declared.error());
    Or<VmInventory> inventory = VmInventory::read(command, "the file is not applied");
    if (!inventory) return refused(inventory.error());
    const Or<config::Complaints> obstacles = inventory->locate(command, *declared);
    if (!obstacles) return refused(obstacles.error());
    if (!obstacles->empty()) return refuse_vm_file(typed.file, *obstacles);
    auto plan =
        make_plan(*declared, inventory->cluster(),
                  typed.keep_unlisted ? vm_file::Unlisted::keep : vm_file::Unlisted::unguard);
    if (!plan) return refuse_vm_file(typed.file, plan.error());
    if (!confirm_unlisted(command, *plan, inventory->reply())) return wire::Exit::failed;

    const auto failure =
        typed.check ? std::nullopt : execute_plan(command, *plan, inventory->reply().armed);
    print(command.json ? line(plan_json(*plan)) + "\n" : diff_text(*plan));
    if (!typed.check) warn_about_new_vms(command, *plan);
    if (failure) return refused(*failure);
    if (!command.json) print(summary_text(*plan, typed.check));
    const bool matches = plan->pending.empty() && (!typed.check || plan->steps.empty());
    return matches ? wire::Exit::healthy : wire::Exit::degraded;
}

wire::Exit run_vm_export(const Command& command) {
    const Or<VmInventory> inventory = VmInventory::read(command, "the VMs are not exported");
    if (!inventory) return refused(inventory.error());
    vm_file::Vms vms;
    for (const auto& [name, current] : inventory->cluster().guarded) {
        vms.push_back(current.vm);
        if (!command.vm.with_state) vms.back().set("state", {});
    }
    const std::string text = vm_file::render(vms);
    print(command.json ? line({{"text", text}}) + "\n" : text);
    if (std::ferror(stdout) == 0) return wire::Exit::healthy;
    return refused("the export is incomplete", std::strerror(errno), "do not apply that file");
}

}  // namespace inquest::cli
