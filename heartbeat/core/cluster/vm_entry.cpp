#include "heartbeat/core/cluster/vm_entry.hpp"

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/vm_extended_settings.hpp"
#include "heartbeat/core/settings/digest.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest {
namespace {

/// The part of that text which comes next; nothing where all of it has come.
std::optional<DefinitionPart> next_part(const GuardedVms& vms, const VmDefinition& definition) {
    const std::string_view text = definition.text();
    if (known_text(vms, definition).has_definition()) return std::nullopt;
    const VmDefinition whole = VmDefinition::named(definition.digest(), definition.bytes());
    const auto begun =
        std::find_if(vms.partial.begin(), vms.partial.end(),
                     [&](const PartialDefinition& one) { return one.whole == whole; });
    // Where another text came under that digest it starts over.
    const bool goes_on = begun != vms.partial.end() && begun->text.size() < text.size() &&
                         text.substr(0, begun->text.size()) == begun->text;
    const std::size_t from = goes_on ? begun->text.size() : 0;
    return DefinitionPart{whole, static_cast<std::uint32_t>(from),
                          std::string(text.substr(from, definition_part_bytes_max))};
}

}  // namespace

std::uint64_t settings_digest(const GuardedVm* vm) {
    if (vm == nullptr) return 0;
    const VmSettings& settings = vm->settings;
    std::string text = fmt::format(
        "{}\n{}\n{} {} {} {} {} {}\n", vm->name, settings.group, settings.definition.digest(),
        settings.priority, static_cast<int>(settings.on_isolation), settings.restarts.most,
        settings.restarts.window.count(), settings.shutdown_timeout.count());
    for (const MemberId member : settings.allowed) text += fmt::format("node {}\n", member.value);
    for (const std::string& address : settings.probes) text += fmt::format("probe {}\n", address);
    return digest_of(text + extended_settings_text({settings.disks, settings.options}));
}

VmDefinition known_text(const GuardedVms& vms, const VmDefinition& named) {
    for (const PartialDefinition& one : vms.partial) {
        if (one.whole != named || one.text.size() != named.bytes()) continue;
        VmDefinition whole(one.text);
        if (whole == named) return whole;
    }
    for (const GuardedVm& vm : vms.list) {
        if (vm.settings.definition == named) return vm.settings.definition;
    }
    return {};
}

std::variant<DefinitionPart, VmGuarded> next_to_guard(const GuardedVms& vms,
                                                      const VmGuarded& request) {
    auto part_of_text =
        request.keeps_definition ? std::nullopt : next_part(vms, request.settings.definition);
    if (part_of_text) return std::move(*part_of_text);
    const ExtendedSettings extended{request.settings.disks, request.settings.options,
                                    request.settings.evidence};
    // An entry has room for a long name or for the disks. `based_on` displaces the last disk.
    const bool is_crowded = (request.name.size() > name_bytes_max && !extended.disks.empty()) ||
                            (request.based_on && extended.disks.size() == inline_disks_max);
    if (!extended.is_needed() && !is_crowded) return request;
    VmGuarded entry = request;
    entry.settings.disks.clear();
    entry.settings.options.clear();
    entry.settings.evidence.clear();
    entry.extended = VmDefinition(extended_settings_text(extended));
    if (auto part = next_part(vms, *entry.extended)) return std::move(*part);
    return entry;
}

std::variant<DefinitionPart, VmRedefined> next_to_redefine(const GuardedVms& vms,
                                                           const VmRedefined& request) {
    if (auto part = next_part(vms, request.definition)) return std::move(*part);
    const ExtendedSettings extended{request.disks, {}, request.evidence};
    if (!extended.is_needed()) return request;
    VmRedefined entry = request;
    entry.disks.clear();
    entry.evidence.clear();
    entry.extended = VmDefinition(extended_settings_text(extended));
    if (auto part = next_part(vms, *entry.extended)) return std::move(*part);
    return entry;
}

}  // namespace inquest
