// One event as inquestd tells it, to whoever wants to make sense of many.
#pragma once

#include "heartbeat/base/wall/wall.hpp"
#include "heartbeat/core/settings/event_facts.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace inquest::incidents {

struct Event {
    Wall time{};
    std::string observer;  ///< whose event it is
    std::string peer;      ///< whom it is about
    std::string kind;      ///< a word of Transition::Kind
    std::string path;
    std::string from;
    std::string to;
    std::string reason;  ///< for people: a program may quote it, but never searches it
    std::string facts;   ///< key=value, for machines
};

/// Nothing where `json` is no event, or has no time. An event of 0.1 to 0.4 gets today's facts.
std::optional<Event> parse_event(std::string_view json);

/// The same line with the fact `entry` as a field, so that the pages get it for old events too.
std::string with_entry(const std::string& json);

/// The value without its quotes; empty if the event lacks that fact.
std::string fact_of(const Event& event, std::string_view key);

/// The entry that the cluster has accepted; `other` for any other event.
EntryFact accepted_entry(const Event& event);

}  // namespace inquest::incidents
