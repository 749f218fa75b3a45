#include "heartbeat/wire/bytes/digest.hpp"

#include "heartbeat/base/assert.hpp"
#include "heartbeat/base/trimmed.hpp"
#include "heartbeat/wire/bytes/little_endian.hpp"

#include <sodium.h>

#include <array>

namespace inquest::wire {

std::uint32_t digest32(std::string_view text) {
    std::array<std::byte, 16> hash;
    const int outcome = crypto_generichash(
        reinterpret_cast<unsigned char*>(hash.data()), hash.size(),
        reinterpret_cast<const unsigned char*>(text.data()), text.size(), nullptr, 0);
    INQUEST_ASSERT(outcome == 0);
    return load_u32(hash.data());
}

ClusterTag cluster_tag(std::string_view cluster_name) { return ClusterTag{digest32(cluster_name)}; }

std::uint32_t boot_tag(std::string_view boot_id) { return digest32(trimmed(boot_id)); }

}  // namespace inquest::wire
