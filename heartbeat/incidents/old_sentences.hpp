// Releases 0.1 to 0.4 stored most facts only as English. This is the one reader of that English.
// It is frozen: those releases do not change, and later ones store their facts.
#pragma once

#include "heartbeat/incidents/event.hpp"

namespace inquest::incidents {

/// Adds the facts that today's inquestd would have stored. A newer event stays as it is.
Event with_old_facts(Event event);

}  // namespace inquest::incidents
