// Sends and receives VLAN probes on one port of a guests' bridge. No call waits.
//
// The frames are those of paths/frames.hpp, in a group that no path has. The socket is on the port,
// so it works for VLANs in which the host takes no part, and never gets a local guest's frames.
#pragma once

#include "heartbeat/paths/frames.hpp"
#include "heartbeat/wire/beats/vlan_probe.hpp"

#include <cstddef>
#include <functional>
#include <future>
#include <string>
#include <system_error>

namespace inquest::daemon {

class ProbeSocket {
 public:
    ProbeSocket(std::string port, wire::ClusterTag cluster, MemberId self);
    ProbeSocket(const ProbeSocket&) = delete;
    ProbeSocket& operator=(const ProbeSocket&) = delete;
    ~ProbeSocket();

    /// Opens the socket on another thread, also some seconds after a failure.
    void keep_open(Instant now);
    /// Of the last attempt to open it.
    std::error_code error() const { return error_; }
    void send(const wire::VlanProbe& probe, paths::VlanId vlan, const wire::Keyring& keys);
    /// Reads at most `frames_max` frames, and passes the authentic probes on. Returns false if it
    /// may have missed any.
    bool receive(std::size_t frames_max, const wire::Keyring& keys,
                 const std::function<void(const wire::VlanProbe&)>& take);

 private:
    paths::FramePlace place_;
    paths::MacAddress source_;
    Descriptor socket_;
    std::future<Result<paths::FrameSocket>> opening_;
    Instant opens_at_{};
    std::error_code error_;
};

}  // namespace inquest::daemon
