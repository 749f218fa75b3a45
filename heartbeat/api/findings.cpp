#include "heartbeat/api/findings.hpp"

namespace inquest::api {

void describe(Fields& field, Finding& finding) {
    field("code", finding.code);
    field("severity", finding.severity);
    field("subject", finding.subject);
    field("node", finding.node);
    field("since", finding.since);
    field("what", finding.what);
    field("impact", finding.impact);
    field("cause", finding.cause);
    field("remedy", finding.remedy);
    field("command", finding.command);
    field("vms", finding.vms);
    field("wait_ms", finding.wait);
}

void describe(Fields& field, Mute& mute) {
    field("code", mute.code);
    field("subject", mute.subject);
    field("person", mute.person);
    field("until", mute.until);
}

void describe(Fields& field, Item& item) {
    describe(field, static_cast<Finding&>(item));
    field("effects", item.effects);
    field("mute", item.mute);
}

void describe(Fields& field, Health& health) {
    field("cluster", health.cluster);
    field("node", health.node);
    field("time", health.time);
    field("state", health.state);
    field("findings", health.findings);
    field("advice", health.advice);
    field("muted", health.muted);
    field("mutes", health.mutes);
}

void describe(Fields& field, Onset& onset) {
    field("topic", onset.topic);
    field("since", onset.since);
}

void describe(Fields& field, PathEnd& end) {
    field("path", end.path);
    field("ports", end.ports);
}

void describe(Fields& field, LostUplink& uplink) {
    field("link", uplink.link);
    field("ports", uplink.ports);
}

void describe(Fields& field, HostReport& report) {
    field("node", report.node);
    field("findings", report.findings);
    field("onsets", report.onsets);
    field("silent", report.silent);
    field("ends", report.ends);
    field("lost_uplinks", report.lost_uplinks);
}

void describe(Fields& field, Findings& findings) {
    field("peers", findings.peers);
    field("machine", findings.machine);
    field("checked", findings.checked);
    field("check_age_ms", findings.check_age);
    field("onsets", findings.onsets);
    field("mutes", findings.mutes);
    field("lost_uplinks", findings.lost_uplinks);
}

}  // namespace inquest::api
