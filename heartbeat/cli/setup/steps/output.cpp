#include "heartbeat/cli/setup/steps/output.hpp"

#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/text/screen.hpp"

namespace inquest::cli::setup {

void stop(const std::string& why, const std::string& remedy) {
    throw Stop{refused("setup has stopped", why, remedy)};
}

void tell(const std::string& text) {
    constexpr std::size_t console_columns = 79;
    print(paragraph("", clean(text), console_columns));
}

void heading(const std::string& title) { print("\n== " + title + "\n"); }

}  // namespace inquest::cli::setup
