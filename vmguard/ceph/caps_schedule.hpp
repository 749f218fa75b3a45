// When to test whether a Ceph user may break locks. Pure.
//
// The test is a writing command, and the monitors put each of those into their audit log.
#pragma once

#include "heartbeat/base/time.hpp"
#include "vmguard/ceph/rules/image_state.hpp"

#include <chrono>
#include <map>
#include <set>
#include <vector>

namespace inquest::ceph {

class CapsSchedule {
 public:
    static constexpr Duration pass_lasts = std::chrono::hours(1);

    /// The logins that have not passed lately. One that fails stays due, so its finding ends soon
    /// after the caps are corrected.
    std::set<domain::CephLogin> due(const std::vector<domain::RbdImage>& images, Instant now) {
        std::erase_if(passed_, [&](const auto& one) { return now - one.second >= pass_lasts; });
        std::set<domain::CephLogin> logins;
        for (const domain::RbdImage& image : images) {
            if (!passed_.contains(image.login)) logins.insert(image.login);
        }
        return logins;
    }

    /// `states` answer a question that tested the logins that were due.
    void take(const std::vector<ImageState>& states, Instant now) {
        using Is = ImageState::Is;
        for (const ImageState& state : states) {
            if (state.may_break_locks && state.is != Is::unknown && state.is != Is::silent)
                passed_.emplace(state.image.login, now);
        }
    }

 private:
    std::map<domain::CephLogin, Instant> passed_;
};

}  // namespace inquest::ceph
