// The text that a VM is started from, known by its digest. Its hypervisor decides on the format,
// and the core does not read it.
//
// The state is copied at each entry, and the definitions of a cluster take megabytes. So copies
// share one immutable text. A text does not fit an entry either: the entry names one that earlier
// entries have transferred in parts (vm_entry.hpp).
#pragma once

#include "heartbeat/core/settings/level.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace inquest {

inline constexpr std::size_t definition_bytes_max =
    limits_at(supported_level).definition_bytes_of_vm;

class VmDefinition {
 public:
    VmDefinition() = default;
    explicit VmDefinition(std::string text);
    /// A reference to a definition, without its text.
    static VmDefinition named(std::uint64_t digest, std::uint32_t bytes);

    std::uint64_t digest() const { return digest_; }
    std::uint32_t bytes() const { return bytes_; }  ///< 0: there is none
    bool has_definition() const { return text_ != nullptr; }
    /// Empty where it is only named.
    std::string_view text() const { return text_ ? std::string_view(*text_) : std::string_view(); }

    /// The same text, whether it is here or not.
    friend bool operator==(const VmDefinition& a, const VmDefinition& b) {
        return a.digest_ == b.digest_ && a.bytes_ == b.bytes_;
    }

 private:
    std::uint64_t digest_ = 0;
    std::uint32_t bytes_ = 0;
    std::shared_ptr<const std::string> text_;
};

}  // namespace inquest
