// A token may carry a note of the inviting node's wizard: "inquest-join-2.NOTE.FIELDS". The seal
// covers it.
#pragma once

#include "heartbeat/wire/bus/join_token.hpp"

#include <string>
#include <string_view>

namespace inquest::wire {

/// Pre: the note has only letters. An empty one gives the plain token.
std::string encode_with_note(const JoinToken& token, std::string_view note);

/// Pre: decode_token() accepts the text.
std::string note_of_token(std::string_view text);

}  // namespace inquest::wire
