#include "heartbeat/api/doctor.hpp"

namespace inquest::api {

void describe(Fields& field, Check& check) {
    field("name", check.name);
    field("state", check.state);
    field("what", check.what);
    field("remedy", check.remedy);
    field("code", check.code);
    field("subject", check.subject);
}

void describe(Fields& field, BusCounters& counters) {
    field("sent", counters.sent);
    field("received", counters.received);
    field("lost_full", counters.lost_full);
    field("lost_nobody", counters.lost_nobody);
    field("lost_unread", counters.lost_unread);
    field("unauthentic", counters.unauthentic);
    field("refused", counters.refused);
}

void describe(Fields& field, Doctor& doctor) {
    field("checks", doctor.checks);
    field("refused", doctor.refused);
    field("beats", doctor.beats);
    field("bus", doctor.bus);
}

}  // namespace inquest::api
