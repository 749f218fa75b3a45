// The faults of a bond that inquestd has not mended. Each hides the paths that it takes down.
#include "heartbeat/health/rules.hpp"

#include <set>
#include <string>

namespace inquest::health {

void check_bonds(const Replies& replies, Raised& raise) {
    const std::string& self = replies.status.node;
    std::set<std::string> named;
    for (const api::Path& path : replies.paths.paths) {
        const auto& bond = path.local.bond;
        if (!bond || !bond->trouble || !named.insert(bond->name).second) continue;
        const Finding finding{.subject = bond->name,
                              .node = self,
                              .cause = "on " + self + ", " + bond->trouble->what,
                              .remedy = bond->trouble->remedy};
        if (bond->trouble->code == "bond-no-trunk")
            raise("bond-no-trunk", finding).what = bond->name + " does not reach all nodes";
        else
            raise("bond-on-bad-leg", finding).what = bond->name + " runs on a broken leg";
        raise.show_last(bond->name).what = bond->trouble->what;
    }
}

}  // namespace inquest::health
