// Quotes a server's answer in an error, without the secrets that the server may repeat.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace inquest::notify {

/// Returns one short line, with *** for each secret. Of an HTML page it keeps the text.
std::string server_words(std::string answer, const std::vector<std::string>& secrets);

/// Returns the parts of a secret URL that a server may repeat alone, or between other escapes.
std::vector<std::string> url_secrets(std::string_view url);

}  // namespace inquest::notify
