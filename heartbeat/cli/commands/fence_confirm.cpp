// inquest fence confirm NODE: an administrator vouches for a node's contradicted power devices.
#include "heartbeat/api/status.hpp"
#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/confirming.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/cli/text/fence_status_text.hpp"

namespace inquest::cli {
namespace {

Or<void> await_confirmed_devices(const Command& command, const std::string& what,
                                 Waiting& waiting) {
    for (;;) {
        const auto status = ask<api::Status>(command);
        if (!status) return tl::unexpected(status.error());
        bool is_awaited = false;
        for (const api::ContradictedDevice& one : status->contradicted) {
            if (one.node != command.life.name) continue;
            if (!one.repaired)
                return tl::unexpected(
                    wire::ErrorReply{{what, one.what,
                                      "correct its address or plug, with `inquest setup` on " +
                                          command.life.name + " or `inquest config push`"},
                                     wire::Exit::failed});
            is_awaited = true;
        }
        if (!is_awaited) return {};
        if (!waiting.goes_on("the devices to report the running node as on"))
            return tl::unexpected(waiting.ended(
                what, "the confirmation stays, see `inquest fence status`", wire::Exit::failed));
    }
}

}  // namespace

wire::Exit run_fence_confirm(const Command& command) {
    const std::string& name = command.life.name;
    const std::string what = "the power devices of " + name + " do not count";
    const auto status = ask<api::Status>(command);
    if (!status) return refused(status.error());
    if (!is_node_running(*status, name))
        return refused(
            "nothing is confirmed", "no node " + name + " is heard",
            "a device counts only once it reports its running node as on: see `inquest status`");
    Waiting waiting(command.life.timeout);
    const Or<Agreed> agreed =
        agree(command, wire::ConfirmDevicesChange{name, user()}, what, waiting);
    if (!agreed) return refused(agreed.error());
    if (const Or<void> done = await_confirmed_devices(command, what, waiting); !done)
        return refused(done.error());
    const bool is_news = agreed->news == Agreed::News::yes;
    print(command.json ? line({{"node", name}, {"changed", is_news}}) + "\n"
          : is_news    ? "the power devices of " + name + " count again\n"
                       : "no power device of " + name + " is contradicted\n");
    return wire::Exit::healthy;
}

}  // namespace inquest::cli
