#include "heartbeat/wire/local/vm_definitions.hpp"

#include "heartbeat/core/settings/digest.hpp"

#include <algorithm>

namespace inquest::wire {

std::uint64_t definition_digest(std::string_view definition,
                                const std::vector<std::string>& probes) {
    Digest digest;
    digest.add(definition);
    for (const std::string& address : probes) digest.add(address);
    return digest.value();
}

DefinitionPiece piece_of(const GuardedVm& vm, std::uint32_t offset) {
    const std::string_view definition = vm.settings.definition.text();
    const auto bytes = static_cast<std::uint32_t>(definition.size());
    const std::uint32_t from = std::min(offset, bytes);
    return {.uuid = vm.uuid,
            .digest = definition_digest(definition, vm.settings.probes),
            .probes = vm.settings.probes,
            .definition_bytes = bytes,
            .offset = from,
            .definition = std::string(definition.substr(from, definition_piece_bytes_max))};
}

}  // namespace inquest::wire
