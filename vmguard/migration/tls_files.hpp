// libvirt's TLS files. The first line of a file says whether Inquest has written it.
#pragma once

#include "vmguard/migration/certificates.hpp"

#include <filesystem>
#include <optional>
#include <string>

namespace inquest::vmguard::migration {

class TlsFiles {
 public:
    explicit TlsFiles(std::filesystem::path etc = "/etc");

    /// A certificate, key or revocation list that somebody else has put there.
    std::optional<std::filesystem::path> foreign_file() const;
    /// Describes a foreign file, or a setting that changes libvirt's TLS.
    std::optional<std::string> foreign_setup() const;

    /// libvirt trusts Inquest's authority, perhaps beside others.
    bool has_own_authority() const;
    bool hold(const Credentials& credentials) const;
    /// Throws, and changes none, if a file is foreign or cannot be written.
    void write(const Credentials& credentials) const;
    /// Pre: no file is foreign.
    void remove() const;

 private:
    std::filesystem::path etc_;
};

}  // namespace inquest::vmguard::migration
