#include "heartbeat/core/cluster/contradiction_text.hpp"

#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

namespace inquest {

std::string contradiction_cause(const AgreedMember& member, const Contradiction& known) {
    if (known.is_repaired)
        return fmt::format("it has yet to report {0} on while {0} is running", member.name);
    switch (known.evidence) {
        case Contradiction::Evidence::says_off:
            return fmt::format("it has reported {0} off while {0} was running", member.name);
        case Contradiction::Evidence::other_identity:
            return fmt::format("it is the BMC of another machine than {}", member.name);
        case Contradiction::Evidence::false_fence:
            return fmt::format("it has confirmed a power-off, and {} kept running", member.name);
        case Contradiction::Evidence::other_silent:
            return fmt::format("another node fell silent {}when it was to switch {} off",
                               known.silenced.empty() ? "twice " : "", member.name);
    }
    return "";
}

std::string contradiction_remedy(const AgreedMember& member, const Contradiction& known) {
    if (known.is_repaired)
        return fmt::format(
            "that follows by itself when {0} is heard. If it is lost and its VMs wait, switch it "
            "off by hand, and run `inquest confirm-off {0}`",
            member.name);
    if (known.evidence == Contradiction::Evidence::other_silent && !known.silenced.empty())
        return fmt::format(
            "check that it switches {0}, and no other node. It counts again when that node is "
            "heard, or once {0} runs and you have run `inquest fence confirm {0}`. If the VMs of "
            "{0} wait, switch it off by hand, and run `inquest confirm-off {0}`",
            member.name);
    return fmt::format(
        "correct its address or plug, with `inquest setup` on {0} or `inquest config push`. If you "
        "have mended it in another way, run `inquest fence confirm {0}`",
        member.name);
}

std::string disks_to_check(const ClusterState& state, const Contradiction& known) {
    std::vector<std::string> names;
    for (const VmUuid& uuid : known.vms) {
        if (const GuardedVm* vm = state.vms.vm(uuid)) names.push_back(vm->name);
    }
    if (names.empty()) return "";
    return fmt::format("check the file systems on all disks of {}, which may have run twice",
                       listing(names));
}

}  // namespace inquest
