#include "heartbeat/forecast/forecast.hpp"

#include "heartbeat/forecast/advice.hpp"
#include "heartbeat/forecast/node_model.hpp"
#include "heartbeat/forecast/outage.hpp"
#include "heartbeat/forecast/service_outage.hpp"

namespace inquest::forecast {

Forecast forecast_of(const ClusterState& state, const Inputs& inputs) {
    const std::vector<NodeModel> models = node_models(state, inputs);
    Forecast all;
    for (const NodeModel& model : models) {
        NodeForecast& node = all.nodes.emplace_back(NodeForecast{
            model.node().name, model.has_own_vms ? model.vms.size() : 0, model.is_down});
        for (const Fault fault : all_faults)
            node.outages[static_cast<std::size_t>(fault)] = outage_of(model, fault);
        if (model.is_exempt && !model.has_own_vms) {
            for (Outage& outage : node.outages) {
                outage.length = Duration::zero();
                outage.why = "it is in maintenance mode, and runs no VMs";
            }
        }
        if (model.has_own_vms) node.service_outages = service_outages_of(model);
    }
    all.advice = advice_for(models, all.nodes);
    return all;
}

}  // namespace inquest::forecast
