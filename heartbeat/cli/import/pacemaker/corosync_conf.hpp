// The syntax of corosync.conf(5).
#pragma once

#include "heartbeat/cli/import/pacemaker/notes.hpp"
#include "heartbeat/cli/import/pacemaker/values.hpp"

#include <string>
#include <vector>

namespace inquest::cli::importing::pacemaker {

struct CorosyncConf {
    struct Node {
        int line = 0;
        Attributes keys{};
    };

    std::string file;
    std::vector<Node> nodes{};
    Attributes keys{};  ///< all others, by their path: "totem.token"
};

/// Throws InputError.
CorosyncConf parse_corosync_conf(const InputFile& file);

}  // namespace inquest::cli::importing::pacemaker
