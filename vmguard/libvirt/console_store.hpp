// Carries the passwords of a VM's consoles from node to node, in a file beside the copies of its
// firmware state (firmware_state.hpp). Only root reads it. Every call may wait for the storage.
#pragma once

#include "heartbeat/base/error.hpp"
#include "vmguard/domain/defect.hpp"

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

namespace inquest::vmguard {

class ConsoleStore {
 public:
    /// `xml`: the VM's definition, with masked passwords.
    ConsoleStore(const std::filesystem::path& state, std::string_view xml);

    /// `own` are the passwords that libvirt has on this node, as console_passwords() returns them.
    /// Returns the error, if any. A password without shared storage is one.
    std::optional<Error> save(const std::string& own) const;
    bool has_copy() const;
    bool has_place() const { return !copy_.empty(); }

    /// The XML to define, with the newest passwords. A console whose password is not available is
    /// locked.
    std::string unmasked(const std::string& own) const;
    /// For `doctor`: a finding with its remedy; empty if there is none.
    domain::Defect finding(const std::string& own) const;
    /// For a person who guards the VM; empty if it has no password.
    std::string note() const;

 private:
    std::string newest(const std::string& own) const;

    std::string xml_;
    std::filesystem::path shared_;
    std::filesystem::path copy_;    ///< empty: there is no place for it, or no password
    std::filesystem::path synced_;  ///< has the digest of the copy that this node saved last
};

}  // namespace inquest::vmguard
