// Asks Ceph through the program inquest-ceph. Each call blocks, for little more than `patience`.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/wire/local/guard_status.hpp"
#include "vmguard/ceph/cluster_state.hpp"
#include "vmguard/ceph/rules/image_state.hpp"
#include "vmguard/ceph/rules/own_client.hpp"
#include "vmguard/domain/disk_read.hpp"

#include <tl/expected.hpp>

#include <set>
#include <string>
#include <utility>
#include <vector>

namespace inquest::ceph {

inline constexpr const char* program = "/usr/sbin/inquest-ceph";

/// In the order of `images`. The patience counts for each login. Only the logins in
/// `caps_to_test` are tested for the right to break locks.
std::vector<ImageState> ask_images(const std::vector<domain::RbdImage>& images, Duration patience,
                                   const std::set<domain::CephLogin>& caps_to_test = {});

struct Failure {
    std::string why;
    bool is_silence = false;
};

tl::expected<std::vector<Watch>, Failure> ask_watches(const domain::RbdImage& image,
                                                      Duration patience);

struct ImageClient {
    domain::RbdImage image;
    Watch watch;
};

/// Blocklists those of the clients that still watch their images from this host, in one commit of
/// the monitors, and returns their addresses. Pre: their processes have ended.
tl::expected<std::vector<std::string>, Failure> evict(const std::vector<ImageClient>& clients,
                                                      const domain::CephLogin& login,
                                                      Duration patience);

/// An empty login is the host's own: client.admin by ceph.conf.
tl::expected<Cluster, Failure> ask_cluster(const domain::CephLogin& login, Duration patience);

/// The votes of the monitors, and of the hosts of the pool that can lose the fewest.
tl::expected<std::vector<wire::Quorum>, Failure> ask_quorums(const domain::CephLogin& login,
                                                             Duration patience);

/// Makes the user of fence_ceph unless it exists, and returns its key.
tl::expected<std::string, Failure> fence_key(const std::string& user, Duration patience);

/// Sets Cluster::long_timers to their proposed values, as client.admin, and returns them.
tl::expected<std::vector<Timer>, Failure> shorten_timers(Duration patience);

/// A line for `inquest-ceph --reads`, and the number and result of a line of its answer. These do
/// not block.
std::string read_request(const domain::RbdImage& image, std::uint64_t number);
/// Its result is `good` if a client of this host watches each image.
std::string watch_request(const std::vector<domain::RbdImage>& images, std::uint64_t number);
std::pair<std::uint64_t, domain::DiskRead> read_result(const std::string& line);

}  // namespace inquest::ceph
