// How the guard's journal names a VM.
#pragma once

#include "heartbeat/wire/bytes/binary_text.hpp"
#include "vmguard/domain/summary.hpp"

#include <string>

namespace inquest::vmguard {

/// Its ID on Proxmox VE, where only Inquest knows the uuid; otherwise the uuid.
inline std::string journal_name(const VmUuid& uuid) {
    const std::string text = wire::uuid_text(uuid);
    const std::string id = domain::id_of_uuid(text);
    return id.empty() ? text : id;
}

}  // namespace inquest::vmguard
