// Error: why an operation failed, in one line for a person.
//
// An operation without a value returns std::optional<Error>, which is empty on success. No string
// converts to an Error, so "" cannot be passed for success and be taken for a failure. Callers do
// not decide by the message: a failure that they must tell from others has a kind beside it, as
// vmguard::ActionError has.
#pragma once

#include <optional>
#include <string>
#include <type_traits>

namespace inquest {

struct Error {
    std::string message;

    friend bool operator==(const Error&, const Error&) = default;
};

static_assert(!std::is_convertible_v<std::string, std::optional<Error>>);

/// For a reply or a message on the wire, in which an empty text stands for success.
inline std::string message_or_empty(const std::optional<Error>& error) {
    return error ? error->message : std::string();
}

}  // namespace inquest
