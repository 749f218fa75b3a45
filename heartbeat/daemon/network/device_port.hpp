// The base of path kinds whose device may block. A thread of the device opens it, tries again and
// reports its state; paths::DiskPath shows what `Device` must have.
#pragma once

#include "heartbeat/daemon/network/port.hpp"

#include <optional>
#include <string>
#include <utility>

namespace inquest::daemon {

template <typename Device>
class DevicePort : public Port {
 public:
    using Port::Port;

    void start(Instant now) override {
        tried_ = now;
        if (!device_ || device_->is_open()) return;
        if (const auto opened = device_->open(); !opened)
            reason_ = "cannot start a thread for " + interface() + ": " + opened.error().message();
    }

    Change reopen(Instant now) override {
        if (now - tried_ >= reopen_every) start(now);
        return Change::none;
    }

    Change watch(Instant now) override {
        if (!device_ || !device_->is_open()) return become(false, 0, reason_);
        const auto state = device_->state(now);
        return become(state.good(), static_cast<int>(state.trouble), state.reason);
    }

    bool good() const override { return good_; }
    const std::string& reason() const override { return reason_; }

 protected:
    /// Keeps a device whose options stay. `lack`: why there can be no device; nullptr: there can.
    template <typename Options, typename Pace>
    void use(const Options& options, const Pace& pace, const char* lack = nullptr) {
        if (is_here() && device_ && device_->options() == options)
            return device_->update_from(pace);
        device_.reset();
        good_ = reported_ = false;
        tried_ = {};
        reason_ = lack != nullptr ? lack : not_looked_at;
        if (is_here() && lack == nullptr) device_.emplace(options, pace);
    }

    std::optional<Device> device_;

 private:
    Change become(bool is_good, int trouble, const std::string& why) {
        const bool is_known = std::exchange(reported_, true) && is_good == good_;
        if (is_known && why == reason_) return Change::none;
        // The reason of a slow device changes at each wake, with the time that it has taken.
        const bool is_news = !is_known || trouble != trouble_;
        good_ = is_good;
        reason_ = why;
        trouble_ = trouble;
        return is_news ? Change::logged : Change::quiet;
    }

    bool good_ = false;
    bool reported_ = false;
    int trouble_ = 0;
    std::string reason_;
    Instant tried_{};
};

}  // namespace inquest::daemon
