#include "heartbeat/cli/import/plan/plan.hpp"

#include "heartbeat/core/settings/text_format.hpp"

namespace inquest::cli::importing {

const InquestView::Vm* InquestView::vm(const std::string& name) const {
    const auto found = vms.find(name);
    return found == vms.end() ? nullptr : &found->second;
}

Words InquestView::guarded_among(Words names) const {
    std::erase_if(names, [&](const std::string& name) { return !vms.contains(name); });
    return names;
}

Words options_of(const StartOrder& order) {
    if (order.after.empty()) return {};
    // The other manager has waited for nothing, so a VM that stays down costs a minute at most.
    return {"--after",         join(order.after, ","),
            "--after-delay",   std::to_string(order.delay_seconds) + "s",
            "--after-timeout", std::to_string(order.delay_seconds + 60) + "s"};
}

}  // namespace inquest::cli::importing
