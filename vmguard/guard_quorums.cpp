// Counts the votes of corosync and Ceph, so that no fence for lost storage takes a node that they
// need, and a host knows which storage ends with it.
#include "heartbeat/base/service/clocks.hpp"
#include "vmguard/ceph/asking.hpp"
#include "vmguard/guard.hpp"
#include "vmguard/proxmox/corosync_quorum.hpp"

#include <algorithm>
#include <map>
#include <unistd.h>

namespace inquest::vmguard {
namespace {

constexpr Duration census_patience = std::chrono::seconds(5);

std::vector<wire::Quorum> ceph_quorums(const std::vector<Examined>& vms,
                                       const domain::ImageFinder& find) {
    std::map<domain::CephLogin, domain::CephLogin> login_by_cluster;
    for (const Examined& vm : vms) {
        for (const domain::RbdImage& image : find(vm.definition)) {
            domain::CephLogin cluster = image.login;
            for (const char* of_user : {"username", "key", "keyring"}) cluster.erase(of_user);
            login_by_cluster.try_emplace(cluster, image.login);
        }
    }
    std::vector<wire::Quorum> all;
    // The nodes may carry CephFS alone. A host that cannot log in may only have a leftover file.
    if (login_by_cluster.empty() && ::access("/etc/ceph/ceph.conf", F_OK) == 0)
        return ceph::ask_quorums({}, census_patience).value_or(all);
    for (const auto& [cluster, login] : login_by_cluster) {
        if (const auto found = ceph::ask_quorums(login, census_patience))
            std::ranges::copy(*found, std::back_inserter(all));
        else
            all.push_back({.name = "Ceph", .error = found.error().why});
    }
    return all;
}

std::vector<wire::Quorum> all_quorums(const std::vector<Examined>& vms,
                                      const domain::ImageFinder& find) {
    std::vector<wire::Quorum> all = ceph_quorums(vms, find);
    if (!proxmox::is_installed()) return all;
    if (const auto cluster = proxmox::survey([](const std::string&) { return false; }))
        all.push_back(proxmox::corosync_quorum(*cluster));
    else
        all.push_back({.name = "corosync", .error = cluster.error()});
    return all;
}

}  // namespace

void Guard::count_quorums(Instant now) {
    auto vms = reconciler_.to_examine();
    if (!vms) return;
    census_.begin(now);
    lanes_.take("quorums", [this, vms = std::move(*vms), find = hypervisor_->image_finder()] {
        const auto quorums = service::without_shortage([&] { return all_quorums(vms, find); });
        return [this, quorums] {
            census_.take(quorums, read_clocks().now);
            act_soon();
        };
    });
}

}  // namespace inquest::vmguard
