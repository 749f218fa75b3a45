#include "heartbeat/vm_options/patch.hpp"

#include "heartbeat/vm_options/rules.hpp"
#include "heartbeat/vm_options/storage.hpp"

namespace inquest::vm_options {
namespace {

Accepted set_typed(const Option& option, const std::string& text, const ClusterState& state,
                   VmSettings& settings) {
    // The name of a VM may have a comma.
    const bool is_one_vm =
        option.storage == &stored_dependencies && state.vms.vm(std::string_view(text)) != nullptr;
    const auto values = is_one_vm ? Values{text} : option.parse(text);
    if (!values) return tl::unexpected(values.error());
    return option.storage->set(option, state, *values, settings);
}

std::string rival_of(const Chosen& chosen, const ClusterState& state, const GuardedVm* known) {
    if (!chosen.contains("together") || !chosen.contains("group")) return "";
    const std::string& group = chosen.at("group").front();
    for (const GuardedVm& other : state.vms.list) {
        if (&other != known && other.settings.group == group &&
            groups_conflict(chosen, chosen_in(state, other.settings)))
            return other.name;
    }
    return "";
}

}  // namespace

tl::expected<VmSettings, Objection> patched(const ClusterState& state, const GuardedVm* known,
                                            const Texts& patch) {
    for (const auto& [name, text] : patch) {
        if (find_option(name) == nullptr)
            return tl::unexpected(Objection{name, "is unknown to inquestd",
                                            "install the same version of inquest and inquestd"});
    }
    VmSettings settings = known == nullptr ? VmSettings() : known->settings;
    for (const Option& option : all_options()) {
        const auto typed = patch.find(option.name);
        if (typed == patch.end()) continue;
        if (const Accepted set = set_typed(option, typed->second, state, settings); !set)
            return tl::unexpected(set.error());
    }
    const Chosen chosen = chosen_in(state, settings);
    for (const Objection& objection :
         conflicts_in(chosen, rival_of(chosen, state, known), Spelling::flags)) {
        // A person may narrow `nodes` and leave `prefer`, since placement skips a forbidden node.
        if (objection.option != "prefer" || patch.contains("prefer"))
            return tl::unexpected(objection);
    }
    return settings;
}

Texts full_patch(const Chosen& wanted) {
    Texts patch;
    for (const Option& option : all_options())
        patch[option.name] = option.text_for(values_in(wanted, option.name));
    return patch;
}

Texts patch_between(const Chosen& before, const Chosen& after) {
    // A patch that unsets `after` unsets its delay too, unless it names that.
    const bool ends_order = before.contains("after") && !after.contains("after");
    Texts patch = full_patch(after);
    std::erase_if(patch, [&](const auto& one) {
        return values_in(before, one.first) == values_in(after, one.first) &&
               !(ends_order && one.first == "after_delay");
    });
    return patch;
}

std::string flag_sentence(const Objection& objection) {
    return Option{.name = objection.option.c_str()}.flag() + " " + objection.what;
}

}  // namespace inquest::vm_options
