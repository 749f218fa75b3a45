// The guard's questions to the world outside: signs of life before a start, and the state of RBD
// images.
#include "heartbeat/service/clocks.hpp"
#include "vmguard/ceph/asking.hpp"
#include "vmguard/guard.hpp"
#include "vmguard/life_probe.hpp"

namespace inquest::vmguard {
namespace {

using namespace std::chrono_literals;

/// Ceph's monitors need up to 15 s to elect a leader.
constexpr Duration ceph_patience = 20s;
constexpr Duration sound_images_examined_each = 1min;

std::vector<wire::VmFault> image_faults(const std::vector<Examined>& vms,
                                        const domain::ImageFinder& find) {
    std::vector<domain::RbdImage> images;
    std::vector<VmUuid> owners;
    for (const Examined& vm : vms) {
        for (domain::RbdImage& image : find(vm.definition)) images.push_back(std::move(image));
        owners.resize(images.size(), vm.uuid);
    }
    std::set<wire::VmFault> faults;
    const std::vector<ceph::ImageState> states = ceph::ask_images(images, ceph_patience);
    for (std::size_t i = 0; i < states.size(); ++i) {
        if (std::string finding = ceph::finding_of(states[i]); !finding.empty())
            faults.insert({wire::VmFault::What::unfit, std::move(finding), owners[i]});
    }
    return {faults.begin(), faults.end()};
}

}  // namespace

/// The addresses come last, since Ceph may take long.
void Guard::probe(const Tasks::Probe& probe) {
    const auto conclude = [this, uuid = probe.uuid](const std::string& life) {
        reconciler_.probed(uuid, life, read_clocks());
        act_soon();
    };
    lanes_.take("images " + uuid_text(probe.uuid),
                [this, probe, conclude, find = hypervisor_->image_finder()] {
                    const std::string veto =
                        ceph::veto_of(ceph::ask_images(find(probe.definition), ceph_patience));
                    return [this, veto, conclude, addresses = probe.addresses] {
                        if (!veto.empty() || addresses.empty()) return conclude(veto);
                        probe_life(io_, addresses, conclude);
                    };
                });
}

void Guard::check_images(const VmUuid& uuid, const std::string& definition) {
    lanes_.take("images " + uuid_text(uuid), [this, uuid, definition,
                                              find = hypervisor_->image_finder()] {
        const bool is_out = ceph::is_shut_out(ceph::ask_images(find(definition), ceph_patience));
        return [this, uuid, is_out] {
            reconciler_.checked_images(uuid, is_out ? ShutOut::yes : ShutOut::no, read_clocks());
            act_soon();
        };
    });
}

/// Beside the hypervisor's examination, which a silent Ceph must not hold up.
void Guard::examine_images(const std::vector<Examined>& vms) {
    if (read_clocks().now < images_due_) return;
    images_due_ = never;
    lanes_.take("images", [this, vms, find = hypervisor_->image_finder()] {
        return [this, faults = image_faults(vms, find)] {
            images_due_ =
                faults.empty() ? read_clocks().now + sound_images_examined_each : Instant();
            if (std::exchange(image_faults_, faults) != faults) examined_at_ = {};
        };
    });
}

}  // namespace inquest::vmguard
