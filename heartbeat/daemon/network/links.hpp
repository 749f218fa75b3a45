// This host's links on the event loop: what netmon sees of them, kept fresh, and told to
// people where it is no affair of the core, as the lost leg of a bond.
#pragma once

#include "heartbeat/base/files/failed_step.hpp"
#include "heartbeat/config/host_config.hpp"
#include "heartbeat/daemon/host/journal.hpp"
#include "heartbeat/daemon/network/link_survey.hpp"
#include "heartbeat/daemon/network/ovs_reader.hpp"
#include "netmon/legs.hpp"
#include "netmon/rtnetlink.hpp"
#include "netmon/uplink.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>

#include <functional>
#include <string_view>
#include <vector>

namespace inquest::daemon {

class Links {
 public:
    struct Callbacks {
        std::function<void()> ready;  ///< there is something to read()
        /// By read(): something is new about a leg of a bond under the paths.
        std::function<void(const netmon::LegChange&)> leg_changed;
    };

    struct Interest {
        std::vector<netmon::Wanted> halves;  ///< paths over sockets, which their links make blind
        /// `halves` and the RDMA paths. Those watch their cards themselves, but have links and
        /// legs.
        std::vector<netmon::Wanted> on_links;
        std::vector<netmon::Destination> destinations;
    };

    /// Throws service::Failure where the kernel is mute.
    Links(boost::asio::io_context& io, Journal& journal, const std::filesystem::path& run,
          Interest interest, Callbacks callbacks);

    /// From now on the hooks are called.
    void begin();
    void update_from(Interest interest);
    /// What has changed in the local halves of paths. Does not wait.
    std::vector<netmon::Change> read(Instant now);
    /// At each wake: has a survey made when one is due.
    void tick(Instant now);

    const netmon::Table& table() const { return watch_.table(); }
    const netmon::Legs& legs() const { return legs_; }
    netmon::UplinkState uplink_of(std::string_view link) const {
        return netmon::follow_uplink(table(), ovs_.interfaces(), link);
    }
    /// The link that bears the path; null: none, or it is a disk.
    const netmon::Link* link_of(PathId path) const;
    /// The path follows the route to each peer (netmon/routed.hpp).
    bool is_routed(PathId path) const { return routed_half(path) != nullptr; }
    /// The links that a routed path sends on; empty for any other path.
    std::vector<const netmon::Link*> routed_links(PathId path) const;
    /// As of the last survey.
    const std::vector<netmon::Way>& ways() const { return ways_; }
    const std::vector<netmon::HcaPort>& hca_ports() const { return hca_ports_; }
    const std::vector<netmon::PortReading>& ethernet_ports() const { return ethernet_ports_; }

 private:
    void wait();
    const netmon::Wanted* routed_half(PathId path) const;
    std::vector<netmon::Wanted> paths_by_link() const;
    void surveyed(Result<Surroundings> found);

    Journal& journal_;
    files::FailedStep watching_;
    files::FailedStep scanning_;
    Interest interest_;
    std::vector<netmon::Way> ways_;
    std::vector<netmon::HcaPort> hca_ports_;
    std::vector<netmon::PortReading> ethernet_ports_;
    Callbacks callbacks_;
    netmon::Watch watch_;
    netmon::Legs legs_;
    OvsReader ovs_;
    boost::asio::posix::stream_descriptor readable_;
    bool surveying_ = false;
    Instant surveyed_at_{};
    Instant survey_due_{};
    Instant retry_at_ = never;  ///< the kernel did not answer; read again then
    LinkSurvey survey_;         ///< last: it posts to the others
};

/// Adds the RDMA paths and the peers' addresses of `config` to `halves`.
Links::Interest interest_of(const config::HostConfig& config, std::vector<netmon::Wanted> halves);

}  // namespace inquest::daemon
