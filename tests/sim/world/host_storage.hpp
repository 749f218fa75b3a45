// The shared storages as one machine sees them. A local image has no faults.
#pragma once

#include "tests/sim/world/images.hpp"
#include "tests/sim/world/moment.hpp"
#include "tests/sim/world/timeline.hpp"

#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace inquest::sim {

class HostStorage {
 public:
    /// Takes a verb of is_of_storage(). It replaces an earlier fault of the same kind.
    void befall(const Event& event, Moment now);
    /// A storage holds every request while it is not served. Returns whether that is a change.
    bool set_served(const std::string& storage, bool is_served, Moment now);

    bool holds_reads(std::string_view storage, Moment now) const;
    bool holds_writes(std::string_view storage, Moment now) const;
    bool fails(std::string_view storage, Moment now) const;
    /// When the last of these images answers reads again, as far as that is known.
    Moment reads_at(const Images& images) const;
    Moment writes_at(const Images& images) const;
    /// When the storage last began to hold or to fail writes.
    Moment stalled_since(std::string_view storage) const { return faults_of(storage).since; }
    /// The newest time in which some storage has held or failed writes without a break.
    const Period& outage() const { return outage_; }
    /// A probe begins a read. Returns the moment before which that read cannot end.
    Moment begin_read(std::string_view storage);

 private:
    struct Faults {
        bool is_served = true;
        Moment stalls_until{};
        Moment holds_writes_until{};
        Moment fails_until{};
        Moment next_read_ends{};
        Moment since{};

        Moment reads_at() const;
        Moment writes_at() const;
        Moment works_at() const;
    };

    const Faults& faults_of(std::string_view storage) const;
    Faults& begin_change(const std::string& storage, Moment now);
    void note_outage(Moment now);

    std::map<std::string, Faults, std::less<>> faults_;
    Period outage_;
};

}  // namespace inquest::sim
