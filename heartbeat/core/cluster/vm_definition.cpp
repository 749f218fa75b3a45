#include "heartbeat/core/cluster/vm_definition.hpp"

#include "heartbeat/core/settings/digest.hpp"

#include <utility>

namespace inquest {

/// A text that is too long is none: no state has room for it.
VmDefinition::VmDefinition(std::string text) {
    if (text.empty() || text.size() > definition_bytes_max) return;
    Digest digest;
    digest.add(text);
    digest_ = digest.value();
    bytes_ = static_cast<std::uint32_t>(text.size());
    text_ = std::make_shared<const std::string>(std::move(text));
}

VmDefinition VmDefinition::named(std::uint64_t digest, std::uint32_t bytes) {
    VmDefinition definition;
    definition.digest_ = digest;
    definition.bytes_ = bytes;
    return definition;
}

}  // namespace inquest
