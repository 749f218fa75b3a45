// What an import tells the administrator. A note never has the value of an unknown setting, which
// may be a password.
#pragma once

#include "heartbeat/config/complaint.hpp"

#include <map>
#include <set>
#include <string>
#include <utility>

namespace inquest::cli::importing::pacemaker {

struct Notes {
    /// Each text, with the ids of the resources or constraints that it is about.
    using List = std::map<std::string, std::set<std::string>>;

    List tasks;        ///< to do before the switch
    List differences;  ///< imported, with another behaviour
    List omissions;    ///< without a counterpart

    void task(const std::string& id, const std::string& text) { tasks[text].insert(id); }
    void differs(const std::string& id, const std::string& text) { differences[text].insert(id); }
    void omit(const std::string& id, const std::string& text) { omissions[text].insert(id); }
};

struct InputFile {
    std::string name;
    std::string text;
};

/// Ends an import. `convert()` catches it.
struct InputError {
    config::Complaint complaint;
};

[[noreturn]] inline void reject(std::string file, int line, std::string key, std::string what,
                                std::string remedy) {
    throw InputError{{config::Severity::error, std::move(file), line, std::move(key),
                      std::move(what), std::move(remedy)}};
}

}  // namespace inquest::cli::importing::pacemaker
