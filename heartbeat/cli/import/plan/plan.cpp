#include "heartbeat/cli/import/plan/plan.hpp"

namespace inquest::cli::importing {

const InquestView::Vm* InquestView::vm(const std::string& name) const {
    const auto found = vms.find(name);
    return found == vms.end() ? nullptr : &found->second;
}

}  // namespace inquest::cli::importing
