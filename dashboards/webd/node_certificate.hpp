// Follows the certificate that Proxmox VE shows on this node. A thread reads the files, since
// /etc/pve can hang.
#pragma once

#include "dashboards/webd/connection.hpp"

#include <memory>

namespace inquest::web {

class NodeCertificate {
 public:
    NodeCertificate();

    /// Has the last certificate that was usable; nullptr before the first one.
    TlsContext* context();

 private:
    struct Inbox;

    static void follow(const std::weak_ptr<Inbox>& inbox);

    std::shared_ptr<Inbox> inbox_;
    std::shared_ptr<TlsContext> context_;
};

}  // namespace inquest::web
