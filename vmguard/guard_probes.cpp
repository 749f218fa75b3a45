// The guard's external checks: signs of life before a start, the state of RBD images, and the
// connections to other hypervisors.
#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "vmguard/ceph/asking.hpp"
#include "vmguard/ceph/rules/image_faults.hpp"
#include "vmguard/guard.hpp"
#include "vmguard/life_probe.hpp"
#include "vmguard/writes/foreign_locks.hpp"

#include <algorithm>
#include <iterator>
#include <optional>

namespace inquest::vmguard {
namespace {

struct ExaminedImages {
    std::vector<ceph::ImageState> states;
    std::vector<VmUuid> owners;
};

ExaminedImages ask_for_all(const std::vector<Examined>& vms, const domain::ImageFinder& find,
                           ceph::CapsSchedule& caps) {
    std::vector<domain::RbdImage> images;
    std::vector<VmUuid> owners;
    for (const Examined& vm : vms) {
        for (domain::RbdImage& image : find(vm.definition)) images.push_back(std::move(image));
        owners.resize(images.size(), vm.uuid);
    }
    const Instant now = read_clocks().now;
    const std::vector<ceph::ImageState> states =
        ceph::ask_images(images, ceph::answer_timeout, caps.due(images, now));
    caps.take(states, now);
    return {states, owners};
}

std::optional<SignOfLife> as_sign(const std::optional<std::string>& text) {
    return text ? std::optional(SignOfLife{*text}) : std::nullopt;
}

std::optional<SignOfLife> storage_veto(const Tasks::Probe& probe, const domain::ImageFinder& find) {
    if (probe.tests_locks && writes::has_locked_image(domain::disks_of(probe.definition)))
        return SignOfLife{"its disk is locked", wire::VmReason::disk_locked};
    const auto images = ceph::ask_images(find(probe.definition), ceph::answer_timeout);
    std::optional<SignOfLife> veto = as_sign(ceph::veto_of(images));
    if (veto) veto->is_local = ceph::is_veto_local(images);
    return veto;
}

}  // namespace

/// The addresses come last, since storage may take long.
void Guard::probe(const Tasks::Probe& probe) {
    const auto conclude = [this, uuid = probe.uuid](const std::optional<SignOfLife>& life) {
        if (life && life->is_local && ceph::add_silence(image_faults_, uuid)) {
            reconciler_.repeat_preflight();
            if (images_due_ != never) images_due_ = {};
        }
        reconciler_.probed(uuid, life, read_clocks());
        act_soon();
    };
    lanes_.take(
        image_lane(probe.uuid), [this, probe, conclude, find = hypervisor_->image_finder()] {
            const auto veto = service::without_shortage([&] { return storage_veto(probe, find); });
            return [this, veto, conclude, probe] {
                if (veto || probe.addresses.empty()) return conclude(veto);
                const service::ShortageWatch watch;
                probe_life(io_, probe.addresses,
                           [conclude, watch](const std::optional<std::string>& life) {
                               conclude(as_sign(life || !watch.error()
                                                    ? life
                                                    : "this host lacks the resources to probe it"));
                           });
            };
        });
}

/// The lasting reader gives the usual answer, so a routine check starts no program.
void Guard::check_images(const VmUuid& uuid, const std::string& definition) {
    lanes_.take(image_lane(uuid), [this, uuid, definition, find = hypervisor_->image_finder()] {
        const auto images = service::without_shortage([&] { return find(definition); });
        const auto conclude = [this, uuid, images](bool are_watched) {
            if (!are_watched) return check_blocklist(uuid, images);
            reconciler_.checked_images(uuid, Blocklisted::no, read_clocks());
            act_soon();
        };
        return [this, images, conclude] {
            if (images.empty()) return conclude(true);
            disk_reads_.image_reader().confirm_watches(images, conclude);
        };
    });
}

void Guard::check_blocklist(const VmUuid& uuid, const std::vector<domain::RbdImage>& images) {
    lanes_.take(image_lane(uuid), [this, uuid, images] {
        const Blocklisted found = service::without_shortage([&] {
            const auto states = ceph::ask_images(images, ceph::answer_timeout);
            if (!ceph::are_ready(states)) return Blocklisted::unknown;
            return ceph::is_shut_out(states) ? Blocklisted::yes : Blocklisted::no;
        });
        return [this, uuid, found] {
            reconciler_.checked_images(uuid, found, read_clocks());
            act_soon();
        };
    });
}

/// Runs apart from the hypervisor's examination, which an unresponsive Ceph must not delay.
void Guard::examine_images() {
    if (read_clocks().now < images_due_) return;
    auto vms = reconciler_.to_examine();
    if (!vms || (vms->empty() && image_faults_.empty())) return;
    images_due_ = never;
    lanes_.take("images",
                [this, vms = std::move(*vms), find = hypervisor_->image_finder(), before = caps_] {
                    ceph::CapsSchedule caps = before;
                    const ExaminedImages found = service::without_shortage([&] {
                        caps = before;
                        return ask_for_all(vms, find, caps);
                    });
                    return [this, found, caps] {
                        caps_ = caps;
                        take_images(found.states, found.owners);
                    };
                });
}

void Guard::take_images(const std::vector<ceph::ImageState>& states,
                        const std::vector<VmUuid>& owners) {
    const auto blocked = std::ranges::find_if(states, ceph::needs_blocked_kernel);
    if (blocked == states.end())
        mapping_.succeed();
    else
        mapping_.fail(ceph::finding_of(*blocked).line());
    std::vector<wire::VmFault> faults = ceph::image_faults(states, owners);
    std::ranges::copy(foreign_watchers_.take(states, owners), std::back_inserter(faults));
    reconciler_.examined_images(faults);
    images_due_ = after(read_clocks().now, ceph::examination_pause(faults));
    if (std::exchange(image_faults_, faults) != faults) reconciler_.repeat_preflight();
    act_soon();
}

/// Each peer has its own lane, so one that hangs holds up no other.
void Guard::test_peers() {
    for (const wire::MigrationPeer& peer : peers_.begin_due(read_clocks().now)) {
        const Hypervisor::StorageJob test = hypervisor_->connection_test(peer);
        if (!test) continue;
        lanes_.take("peer " + peer.node, [this, peer, test] {
            return [this, peer, error = service::without_shortage(test)] {
                peers_.finish(peer, error, read_clocks().now);
                act_soon();
            };
        });
    }
    const std::vector<wire::PeerConnection> results = peers_.results();
    if (std::exchange(connections_, results) != results) reconciler_.repeat_preflight();
}

}  // namespace inquest::vmguard
