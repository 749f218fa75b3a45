// The faults of a bond and of its legs.
#include "heartbeat/health/rules.hpp"

#include <set>
#include <string>

namespace inquest::health {

void check_bonds(const Replies& replies, Raised& raise) {
    const std::string& self = replies.status.node;
    std::set<std::string> named;
    for (const api::Path& path : replies.paths.paths) {
        const auto& bond = path.local.bond;
        if (!bond || !named.insert(bond->name).second) continue;
        for (const api::BondLeg& leg : bond->legs) {
            if (leg.good) continue;
            raise("leg-down", {.subject = leg.name,
                               .node = self,
                               .what = "the bond leg " + leg.name + " is down",
                               .cause = leg.reason + ", on " + self,
                               .remedy = "Check its cable and its switch port."});
            raise.show_last(bond->name).what = leg.name + ": " + leg.reason;
        }
        if (!bond->trouble) continue;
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
