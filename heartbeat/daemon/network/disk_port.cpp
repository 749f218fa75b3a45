// The path kind `disk`: heartbeats and poison pills in the slots of a shared disk.
#include "heartbeat/core/detector/disk_limits.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/daemon/network/device_port.hpp"
#include "heartbeat/paths/disk.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace inquest::daemon {
namespace {

paths::DiskOptions disk_options_of(const config::HostConfig& config, PathId path) {
    const config::Endpoint* own = config.endpoint(config.self, path);
    return {config.device(path), config.cluster.name, config.self,
            own == nullptr ? std::uint16_t{1} : config::slot_of(own->address)};
}

paths::DiskPace disk_pace_of(const config::HostConfig& config, PathId path) {
    const Timing& timing = config.cluster.timing;
    paths::DiskPace pace{std::max(timing.beat_interval, disk_interval_min),
                         disk_limits(timing).limit, 0};
    for (const config::Endpoint& end : config.endpoints) {
        if (end.path == path) pace.slots = std::max(pace.slots, config::slot_of(end.address));
    }
    return pace;
}

class DiskPort final : public DevicePort<paths::DiskPath> {
 public:
    using DevicePort::DevicePort;

    void drain(const Clocks& clocks, Sink& sink) override {
        if (!device_) return;
        const bool complete = device_->drain([&](Datagram bytes, Instant arrived) {
            if (const auto pill = own_pill(bytes)) return sink.poison_pill(*pill);
            sink.datagram(bytes, {}, std::min(arrived, clocks.now));
        });
        if (!complete) sink.event(Overrun{path_});
    }

    void send(Datagram beat, Instant) override {
        if (device_) device_->say(beat);
    }

    /// Every member reads it, behind this node's own heartbeat.
    void relay(Datagram beat, MemberId, Instant) override {
        if (device_) device_->add(beat);
    }

    void write_pills(std::span<const wire::PoisonPill> pills) override {
        if (!device_) return;
        paths::DiskSayings sayings;
        for (const wire::PoisonPill& pill : pills) {
            const auto slot = slots_.find(pill.condemned);
            alignas(8) std::array<std::byte, wire::disk_block_bytes> block;
            if (slot == slots_.end() || !wire::encode(pill, keys_, block)) continue;
            paths::DiskSaying saying{.slot = slot->second};
            std::copy_n(block.begin(), saying.word.size(), saying.word.begin());
            sayings.push_back(saying);
        }
        device_->tell(sayings);
    }

    std::string interface() const override { return device_ ? device_->options().device : ""; }

    std::vector<Check> checks() const override {
        const paths::DiskCounters counters = device_->counters();
        return {{"path", fmt::format("slot {} of {}; the last write took {}, the last read {}",
                                     device_->options().slot, interface(),
                                     format_duration(counters.write_took),
                                     format_duration(counters.read_took))}};
    }

    void count_refused(Counts& counts) const override {
        if (!device_) return;
        counts["disk-torn"] += device_->counters().torn;
        counts["disk-slot"] += device_->counters().refused;
    }

 private:
    void configure(const config::HostConfig& config, Instant) override {
        slots_.clear();
        for (const config::Endpoint& end : config.endpoints) {
            if (end.path == path_ && end.member != config.self)
                slots_[end.member] = config::slot_of(end.address);
        }
        self_ = config.self;
        const paths::DiskOptions options = disk_options_of(config, path_);
        use(options, disk_pace_of(config, path_),
            options.device.empty()
                ? "no device: name it under [device] in node.toml, and restart inquestd"
                : nullptr);
    }

    std::optional<wire::PoisonPill> own_pill(Datagram bytes) const {
        if (bytes.size() != wire::poison_pill_bytes) return std::nullopt;
        alignas(8) std::array<std::byte, wire::disk_block_bytes> block{};
        std::copy(bytes.begin(), bytes.end(), block.begin());
        const auto pill = wire::decode_poison_pill(block, keys_);
        if (!pill || pill->condemned != self_) return std::nullopt;
        return *pill;
    }

    MemberId self_;
    std::map<MemberId, std::uint16_t> slots_;  ///< of the other members
};

}  // namespace

std::unique_ptr<Port> disk_port(PathId path, const wire::Keyring& keys) {
    return std::make_unique<DiskPort>(path, keys);
}

}  // namespace inquest::daemon
