#include "heartbeat/health/host/asking.hpp"

#include "heartbeat/health/host/machine.hpp"

#include <utility>

namespace inquest::health {
namespace {

tl::unexpected<wire::ErrorReply> explained(wire::ErrorReply reply,
                                           const std::filesystem::path& run) {
    for (const api::Finding& finding : machine_findings(run, "this node")) {
        if (finding.subject != "this node/inquestd") continue;
        reply.error.why = finding.cause;
        reply.error.remedy = finding.remedy;
    }
    return tl::unexpected(std::move(reply));
}

}  // namespace

api::Or<Answers> ask_all(const std::filesystem::path& run, api::Client::Wait wait) {
    auto findings = api::ask<api::Findings>(run, {.verb = wire::Verb::findings}, wait);
    if (!findings) return explained(findings.error(), run);
    auto paths = api::ask<api::Paths>(run, {.verb = wire::Verb::paths}, wait);
    if (!paths) return explained(paths.error(), run);
    auto vms = api::ask<api::Vms>(run, {.verb = wire::Verb::vms}, wait);
    if (!vms) return explained(vms.error(), run);
    auto status = api::ask<api::Status>(run, {.verb = wire::Verb::status}, wait);
    if (!status) return explained(status.error(), run);

    findings->machine = machine_findings(run, status->node);
    return Answers{std::move(*status), static_cast<api::Vms&&>(*vms),
                   static_cast<api::Paths&&>(*paths), static_cast<api::Findings&&>(*findings)};
}

api::Or<Survey> survey(const std::filesystem::path& run, api::Client::Wait wait) {
    auto answers = ask_all(run, wait);
    if (!answers) return tl::unexpected(answers.error());
    auto& [status, vms, paths, findings] = *answers;
    status.machine_faults.emplace();
    for (const api::Finding& finding : findings.machine)
        status.machine_faults->push_back({finding.cause, finding.remedy});
    Assessment assessment = assess({status, vms, paths, findings});
    return Survey{std::move(assessment), std::move(status), std::move(vms)};
}

}  // namespace inquest::health
