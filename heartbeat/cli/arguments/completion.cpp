#include "heartbeat/cli/arguments/completion.hpp"

#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/config/files.hpp"

#include <CLI/CLI.hpp>

#include <algorithm>
#include <filesystem>
#include <span>
#include <utility>

namespace inquest::cli {
namespace {

using Words = std::vector<std::string>;

void add_disk_devices(const std::string& lead, Words& names) {
    std::error_code ignored;
    for (const auto& disk : std::filesystem::directory_iterator("/dev/disk/by-id", ignored))
        names.push_back(lead + disk.path().string());
}

/// CLI11 shows the choices of an option as `TEXT:{on,off}`.
Words choices_of(const CLI::Option& option) {
    const std::string type = option.get_type_name();
    const std::size_t open = type.find('{');
    if (open == std::string::npos) return {};
    return CLI::detail::split(type.substr(open + 1, type.find('}') - open - 1), ',');
}

Words values_of(const CLI::Option& option, const CLI::App& verb, const Command& command,
                const std::string& begun, const VmNames& vm_names) {
    Words names = choices_of(option);
    const std::string name = option.get_name();
    const ClusterConfig cluster =
        config::read_folder(command.etc).value_or(config::HostConfig{}).cluster;
    if ((name == "node" && verb.get_name() != "invite") || name == "--nodes") {
        for (const MemberConfig& member : cluster.members) names.push_back(member.name);
    }
    if (name == "name" || name == "more" || verb.get_name() == "explain") {
        for (std::string& vm : vm_names(command)) names.push_back(std::move(vm));
    }
    for (const PathConfig& path : cluster.paths) {
        if (name == "disk" && path.kind == PathKind::disk) names.push_back(path.name);
        if (name == "address" || name == "--address") names.push_back(path.name + "=");
    }
    if (name == "disk" || name == "--device")
        add_disk_devices(begun.substr(0, begun.find('=') + 1), names);
    return names;
}

/// The options of `inquest` itself may follow a command.
const CLI::Option* option_named(const std::string& name, const CLI::App* verb) {
    for (; verb != nullptr; verb = verb->get_parent()) {
        if (const CLI::Option* option = verb->get_option_no_throw(name)) return option;
    }
    return nullptr;
}

}  // namespace

Words completions(const Words& words, const VmNames& vm_names) {
    if (words.empty()) return {};
    Command command;
    CLI::App app;
    describe(app, command);
    const CLI::App* verb = &app;
    const CLI::Option* awaited = nullptr;
    std::size_t arguments = 0;
    for (const std::string& word : std::span(words).first(words.size() - 1)) {
        if (std::exchange(awaited, nullptr) != nullptr) continue;
        const auto below =
            verb->get_subcommands([&](const CLI::App* one) { return one->get_name() == word; });
        if (word.starts_with('-')) {
            const CLI::Option* option = option_named(word, verb);
            if (option != nullptr && option->get_expected_min() > 0) awaited = option;
        } else if (!below.empty()) {
            verb = below.front();
        } else {
            ++arguments;
        }
    }
    const std::string& begun = words.back();
    const auto positional =
        verb->get_options([](const CLI::Option* one) { return one->get_positional(); });
    if (!positional.empty() && positional.back()->get_items_expected_max() > 1)
        arguments = std::min(arguments, positional.size() - 1);
    Words all;
    if (awaited != nullptr) {
        all = values_of(*awaited, *verb, command, begun, vm_names);
    } else if (begun.starts_with('-')) {
        for (const CLI::Option* option : verb->get_options()) all.push_back(option->get_name());
        if (verb != &app) all.emplace_back("--json");
    } else if (arguments < positional.size()) {
        all = values_of(*positional[arguments], *verb, command, begun, vm_names);
    } else {
        for (const CLI::App* below : verb->get_subcommands({})) all.push_back(below->get_name());
    }
    std::erase_if(all, [&](const std::string& one) { return !one.starts_with(begun); });
    return all;
}

}  // namespace inquest::cli
