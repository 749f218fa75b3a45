// The members of a cluster by id, name and index. The indexes follow the order of the
// configuration, so every node iterates over the members in the same order.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/core/settings/config.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest {

class Roster {
 public:
    /// Pre: `cluster` has no problem that is an error, and `self` is one of its members.
    Roster(const ClusterConfig& cluster, MemberId self);

    std::size_t size() const { return members_.size(); }
    std::size_t self() const { return self_; }
    std::size_t path_count() const { return path_names_.size(); }
    int voters() const { return voters_; }

    std::optional<std::size_t> index_of(MemberId id) const;
    std::optional<std::size_t> index_of(std::string_view name) const;

    MemberId id(std::size_t index) const { return members_[index].id; }
    const std::string& name(std::size_t index) const { return members_[index].name; }
    bool votes(std::size_t index) const { return members_[index].votes; }
    bool joined(std::size_t index) const { return members_[index].joined; }
    const std::string& path_name(std::size_t path) const { return path_names_[path]; }
    /// The path's failure domain, from the config key `fate`.
    const std::string& fate(std::size_t path) const { return fates_[path]; }
    bool carries_ip(std::size_t path) const { return carries_ip_[path]; }

    /// Are both on this path, and is it switched on?
    bool connects(std::size_t path, std::size_t a, std::size_t b) const;
    /// [path]: are this node and that member both on it, and is it switched on?
    std::vector<bool> connections(std::size_t index) const;

 private:
    struct Member {
        MemberId id;
        std::string name;
        bool votes;
        bool joined;
        std::vector<bool> on;  ///< on[path]: it is on the path, which is switched on
    };

    std::vector<Member> members_;
    std::vector<std::string> path_names_;
    std::vector<std::string> fates_;
    std::vector<bool> carries_ip_;
    std::size_t self_ = 0;
    int voters_ = 0;
};

/// Maps each member's new index to its previous one; nullopt for a new member.
using PreviousIndexes = std::vector<std::optional<std::size_t>>;
PreviousIndexes previous_indexes(const Roster& now, const Roster& before);

}  // namespace inquest
