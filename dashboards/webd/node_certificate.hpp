// Follows the certificate that Proxmox VE shows on this node, in the copy from inquest-guardd.
#pragma once

#include "dashboards/webd/connection.hpp"

#include <memory>
#include <optional>
#include <string>

namespace inquest::web {

class NodeCertificate {
 public:
    /// Has the last certificate that was usable; nullptr before the first one.
    TlsContext* context();

 private:
    std::optional<std::string> last_pem_;
    std::shared_ptr<TlsContext> context_;
};

}  // namespace inquest::web
