// An enum in a reply. Another release may send a word that this one does not know, or none at all.
// Such a word equals no enumerator, so it never passes for a healthy one, and it still prints.
#pragma once

#include "heartbeat/base/words.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace inquest::api {

template <typename Enum>
class Word {
 public:
    Word() = default;
    Word(Enum value) : known_(value) {}  // NOLINT(google-explicit-constructor)
    explicit Word(std::string_view text) : known_(from_word<Enum>(text)) {
        if (!known_) other_ = text;
    }

    /// Nothing if the word is unknown or missing.
    std::optional<Enum> known() const { return known_; }
    /// The reply had no word here.
    bool empty() const { return !known_ && other_.empty(); }
    std::string text() const { return known_ ? std::string(word(*known_)) : other_; }

    bool operator==(const Word&) const = default;
    bool operator==(Enum value) const { return known_ == value; }

 private:
    std::optional<Enum> known_;
    std::string other_;
};

}  // namespace inquest::api
