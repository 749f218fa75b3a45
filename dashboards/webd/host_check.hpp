// Checks the Host header against DNS rebinding: a foreign site that points its own name at this
// server, and then reads the page through a visitor's browser.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace inquest::web {

class HostCheck {
 public:
    /// Checks only if `address`, where the server listens, is loopback, or if there are `names`.
    HostCheck(const std::string& address, std::vector<std::string> names);

    /// Addresses and localhost pass with any port, since no foreign site has them as its name. So
    /// does an empty `host`, which no browser sends, and every request for /metrics.
    bool allows(std::string_view host, std::string_view target) const;

 private:
    std::vector<std::string> names_;
    bool is_on_;
};

}  // namespace inquest::web
