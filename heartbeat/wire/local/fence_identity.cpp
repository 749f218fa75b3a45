#include "heartbeat/wire/local/fence_identity.hpp"

#include "heartbeat/core/settings/digest.hpp"

#include <string>

namespace inquest::wire {

std::uint64_t guid_digest(std::string_view bytes) {
    constexpr std::size_t guid_digits = 32;
    std::string digits(bytes);
    std::erase_if(digits, [](char letter) { return letter == ' ' || letter == '\n'; });
    const auto has_only = [&](const char* letters) {
        return digits.find_first_not_of(letters) == std::string::npos;
    };
    if (digits.size() != guid_digits || !has_only("0123456789abcdef")) return 0;
    return has_only("0") || has_only("f") ? 0 : inquest::digest_of(digits);
}

}  // namespace inquest::wire
