// What a VM is started from: the XML of its inactive domain, known by its digest.
//
// A state is copied at each entry, and all XML of a cluster is megabytes: so copies share one text,
// which nobody changes. An entry has no room for a text either: it names one that came before, in
// parts (vm_entry.hpp).
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace inquest {

/// Its length is told in two bytes.
inline constexpr std::size_t domain_xml_bytes_max = std::size_t{60} * 1024;

class DomainXml {
 public:
    DomainXml() = default;
    explicit DomainXml(std::string text);
    /// One whose text is elsewhere.
    static DomainXml named(std::uint64_t digest, std::uint16_t bytes);

    std::uint64_t digest() const { return digest_; }
    std::uint16_t bytes() const { return bytes_; }  ///< 0: there is none
    bool has_text() const { return text_ != nullptr; }
    /// Empty where it is only named.
    std::string_view text() const { return text_ ? std::string_view(*text_) : std::string_view(); }

    /// The same text, whether it is here or not.
    friend bool operator==(const DomainXml& a, const DomainXml& b) {
        return a.digest_ == b.digest_ && a.bytes_ == b.bytes_;
    }

 private:
    std::uint64_t digest_ = 0;
    std::uint16_t bytes_ = 0;
    std::shared_ptr<const std::string> text_;
};

}  // namespace inquest
