// Lists each fencing, failover and change of legs as a task of Proxmox VE, once in the cluster.
#pragma once

#include "heartbeat/api/client/client.hpp"
#include "heartbeat/incidents/stories.hpp"
#include "vmguard/proxmox/context.hpp"

#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace inquest::proxmox {

class StoryTasks {
 public:
    /// `run` has the socket of inquestd.
    explicit StoryTasks(std::filesystem::path run) : run_(std::move(run)) {}

    /// One thread at a time. It may wait for inquestd, for /etc/pve and for Perl.
    void look(const Context& context);

 private:
    void watch_events();
    bool read_new_events();

    std::filesystem::path run_;
    std::optional<api::Client> following_;
    bool has_news_ = true;
    incidents::StoryReader reader_;
    std::string last_event_;        ///< that the reader has taken, as inquestd sent it
    std::set<std::string> listed_;  ///< the keys of the reader's stories that have their task
    Instant next_look_;
};

}  // namespace inquest::proxmox
