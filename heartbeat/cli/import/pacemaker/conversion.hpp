// From a CIB and corosync.conf to Inquest's settings and VMs. Pure.
#pragma once

#include "heartbeat/cli/import/pacemaker/notes.hpp"
#include "heartbeat/cli/import/plan/plan.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"

#include <tl/expected.hpp>

#include <functional>
#include <map>
#include <optional>
#include <string>

namespace inquest::cli::importing::pacemaker {

struct Sources {
    /// Answers with an empty text where it finds nothing.
    using Lookup = std::function<std::string(const std::string&)>;

    InputFile cib;
    InputFile corosync;
    Lookup domain_xml;  ///< the content of a VirtualDomain's `config`
    Lookup address_of;  ///< the IP address of a host name
    std::string host_name{};
    std::optional<ClusterState> agreed{};  ///< nothing: Inquest is not set up yet
};

/// The fields are those of the VM file. An empty one keeps Inquest's default.
struct Vm {
    std::string name;
    bool is_stopped = false;
    int priority = 0;
    Words nodes{};
    Words prefer{};
    bool failback = false;
    std::string group{};
    std::string spread{};
    std::string together{};
    Words after{};
    std::string max_restarts{};
    std::string shutdown_timeout{};
    std::string migration_timeout{};
};

/// By the id of the resource.
using Vms = std::map<std::string, Vm>;

struct Conversion {
    ClusterState cluster;
    std::string cluster_toml;
    std::string answers_toml;                    ///< empty once Inquest is set up
    std::map<std::string, std::string> secrets;  ///< the files for /etc/inquest/fence
    Vms vms;
    Notes notes;
};

tl::expected<Conversion, config::Complaint> convert(const Sources& sources);

}  // namespace inquest::cli::importing::pacemaker
