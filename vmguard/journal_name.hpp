// How the guard's journal names a VM.
#pragma once

#include "heartbeat/wire/bytes/binary_text.hpp"
#include "heartbeat/wire/local/desired_state.hpp"
#include "vmguard/domain/summary.hpp"

#include <map>
#include <string>

namespace inquest::vmguard {

/// Its ID on Proxmox VE, where only Inquest knows the uuid; otherwise the uuid.
inline std::string journal_name(const VmUuid& uuid) {
    const std::string text = wire::uuid_text(uuid);
    const std::string id = domain::id_of_uuid(text);
    return id.empty() ? text : id;
}

/// The names of the guarded VMs. Any other VM gets its journal_name().
class JournalNames {
 public:
    void update_from(const wire::DesiredState& desired) {
        names_.clear();
        for (const wire::DesiredVm& vm : desired.vms)
            names_[vm.uuid] =
                vm.name.find(' ') == std::string::npos ? vm.name : '"' + vm.name + '"';
    }

    std::string of(const VmUuid& uuid) const {
        const auto found = names_.find(uuid);
        return found == names_.end() ? journal_name(uuid) : found->second;
    }

 private:
    std::map<VmUuid, std::string> names_;
};

}  // namespace inquest::vmguard
