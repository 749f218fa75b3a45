#include "heartbeat/cli/text/doctor_text.hpp"

namespace inquest::cli {

Json doctor_check(const std::string& name, const char* state, const std::string& what,
                  const std::string& remedy) {
    return {{"name", name}, {"state", state}, {"what", what}, {"remedy", remedy}};
}

}  // namespace inquest::cli
