#include "heartbeat/daemon/control/control_requests.hpp"

#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/daemon/control/doctor_reply.hpp"
#include "heartbeat/daemon/control/explain_reply.hpp"
#include "heartbeat/daemon/control/health_reply.hpp"
#include "heartbeat/daemon/control/move_replies.hpp"
#include "heartbeat/daemon/control/paths_reply.hpp"
#include "heartbeat/daemon/control/status_reply.hpp"
#include "heartbeat/daemon/control/vm_replies.hpp"
#include "heartbeat/guests/vm_requests.hpp"

#include <fmt/format.h>

#include <string_view>

namespace inquest::daemon {

Reply ControlRequests::reply(const wire::Request& request) {
    switch (request.verb) {
        case wire::Verb::status: return status_reply(context_());
        case wire::Verb::paths: return paths_reply(context_());
        case wire::Verb::explain: return explain_reply(context_(), request.node);
        case wire::Verb::doctor: return doctor_reply(context_());
        case wire::Verb::vms: return vms_reply(context_());
        case wire::Verb::fit: return fit_reply(context_(), request.vm, request.node);
        case wire::Verb::drain: return drain_reply(context_(), request.node);
        case wire::Verb::health: return health_reply(context_());
        case wire::Verb::domain: return find_domain(request.vm);
        case wire::Verb::override_veto: return override_veto(request.vm, request.user);
        case wire::Verb::ledger:
        case wire::Verb::ask:
        case wire::Verb::handling:
        case wire::Verb::token:
        case wire::Verb::state_text:
        case wire::Verb::backup:
        case wire::Verb::probe:
        case wire::Verb::recover: return membership_.reply(request, node_);
        case wire::Verb::findings: return findings_.findings_reply();
        case wire::Verb::checked: return findings_.take_check(request.findings);
        case wire::Verb::events: break;
    }
    return std::string("{}");
}

/// The guard answers in pieces, so the client repeats its request until the reply is complete.
std::string ControlRequests::find_domain(const std::string& name) {
    const auto refused = [](std::string why, std::string remedy) {
        return wire::to_text(wire::ErrorReply{
            {"this node's hypervisor is unreachable", std::move(why), std::move(remedy)},
            wire::Exit::failed});
    };
    if (!guard_.has_guard())
        return refused("inquest-guardd does not run", "systemctl start inquest-guardd");
    const std::string error = guard_.status() ? guard_.status()->error : "";
    const wire::HostError kind =
        guard_.status() ? guard_.status()->error_kind : wire::HostError::none;
    if (kind == wire::HostError::untested_hook || kind == wire::HostError::slow_hypervisor)
        return domain_reply(context_(), nullptr);
    if (kind != wire::HostError::none) return refused(error, "see `journalctl -u inquest-guardd`");
    return domain_reply(context_(), guard_.find(name));
}

/// Only the owner's guard checks for signs of activity, so only the owner accepts the override.
std::string ControlRequests::override_veto(const std::string& name, const std::string& user) {
    const auto refused = [&](std::string why, std::string remedy) {
        return wire::to_text(wire::ErrorReply{
            {name + " is not started", std::move(why), std::move(remedy)}, wire::Exit::failed});
    };
    const AgreementRunner* runner = membership_.runner();
    const ClusterState* state = runner == nullptr ? nullptr : &runner->agreement().state();
    const GuardedVm* vm = state == nullptr ? nullptr : state->vms.vm(std::string_view(name));
    if (vm == nullptr || !is_owned(*state, *vm))
        return refused("no node owns it", "see `inquest explain " + shell_name(name) + "`");
    if (vm->owner->member != self_) {
        const AgreedMember* owner = state->member(vm->owner->member);
        const std::string node = owner == nullptr ? "another node" : owner->name;
        return refused(node + " owns it", "run the same command on " + node);
    }
    journal_.log(Level::warning, fmt::format("{} confirmed that {} runs nowhere else: signs of "
                                             "activity no longer block its start here",
                                             user, name));
    guard_.override_veto(vm->uuid, vm->epoch);
    guard_.send_desired_state();
    return R"({"overridden":true})";
}

}  // namespace inquest::daemon
