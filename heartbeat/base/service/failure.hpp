// A fatal error during start-up: the process prints one line and exits.
#pragma once

#include <stdexcept>

namespace inquest::service {

/// `what: why: what to do`. Thrown by constructors while a daemon starts, never afterwards.
class Failure : public std::runtime_error {
 public:
    using std::runtime_error::runtime_error;
};

}  // namespace inquest::service
