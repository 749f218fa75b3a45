// Follows the certificate that Proxmox VE shows on this node, in the copy from inquest-guardd.
#pragma once

#include "dashboards/webd/connection.hpp"
#include "heartbeat/base/files/failed_step.hpp"

#include <filesystem>
#include <memory>
#include <optional>
#include <string>

namespace inquest::web {

class NodeCertificate {
 public:
    /// `file` is in the daemon's run folder.
    explicit NodeCertificate(const std::filesystem::path& file)
        : file_(file),
          loading_(file.parent_path(), "inquest-webd", "cannot use the node's certificate") {}

    /// Has the last certificate that was usable; nullptr before the first one.
    TlsContext* context();

 private:
    std::filesystem::path file_;
    files::FailedStep loading_;
    std::optional<std::string> last_pem_;
    std::shared_ptr<TlsContext> context_;
};

}  // namespace inquest::web
