// Draws the list of what is wrong: in full for `inquest health`, and in short for `inquest status`.
#pragma once

#include "heartbeat/api/findings.hpp"
#include "heartbeat/cli/text/screen.hpp"
#include "heartbeat/health/code.hpp"

#include <initializer_list>
#include <string>
#include <vector>

namespace inquest::cli {

/// The headline, the problems, the advice and the mutes. An empty list takes one line.
std::string health_text(const Screen& screen, const api::Health& list);

/// The headline, and as many items as fit half a screen. A failover comes first.
std::string brief_health_text(const Screen& screen, const api::Health& list);

/// One item as health_text() draws it. `now` is the time of its list.
std::string item_text(const Screen& screen, const api::Item& item, const std::string& now);

/// "n3 cannot be fenced: it has no BMC". It does not repeat what the first part says.
std::string what_and_cause(const api::Finding& finding);

/// Every finding as an item of its own, also the effects and the muted ones.
std::vector<api::Item> flat_items(const api::Health& list);
std::vector<api::Item> flat_items(const api::Health& list,
                                  std::initializer_list<health::Code> codes);

std::string painted_severity(const Screen& screen, api::Severity severity);

/// "path-down lan-a", as `inquest health mute` takes it.
std::string item_name(const std::string& code, const std::string& subject);

}  // namespace inquest::cli
