#include "netmon/open_vswitch.hpp"

#include <nlohmann/json.hpp>

#include <exception>
#include <vector>

namespace inquest::netmon {
namespace {

using OvsJson = nlohmann::json;

/// A set is ["set", [["uuid", ID], ...]], and one of a single element may be that element.
std::vector<std::string> uuids_of(const OvsJson& set) {
    if (set.at(0) == "uuid") return {set.at(1).get<std::string>()};
    std::vector<std::string> all;
    for (const OvsJson& one : set.at(1)) all.push_back(one.at(1).get<std::string>());
    return all;
}

std::map<std::string, const OvsJson*> rows_by_uuid(const OvsJson& selected) {
    std::map<std::string, const OvsJson*> all;
    for (const OvsJson& row : selected.at("rows"))
        all[row.at("_uuid").at(1).get<std::string>()] = &row;
    return all;
}

OvsInterface::Kind kind_of_ovs_type(const std::string& type) {
    using Kind = OvsInterface::Kind;
    if (type.empty() || type == "system" || type.starts_with("afxdp")) return Kind::system;
    if (type == "internal" || type == "tap") return Kind::internal;
    return type == "patch" || type.starts_with("dpdkvhostuser") ? Kind::inner : Kind::other;
}

OvsInterface interface_of_row(const std::string& bridge, const OvsJson& row) {
    OvsInterface one{bridge, kind_of_ovs_type(row.at("type").get<std::string>())};
    for (const OvsJson& option : row.at("options").at(1)) {
        if (row.at("type") == "patch" && option.at(0) == "peer")
            one.peer = option.at(1).get<std::string>();
    }
    return one;
}

/// Throws if a part is missing.
OvsInterfaces interfaces_of_result(const OvsJson& result) {
    const auto ports = rows_by_uuid(result.at(1)), interfaces = rows_by_uuid(result.at(2));
    OvsInterfaces all;
    for (const OvsJson& bridge : result.at(0).at("rows")) {
        for (const std::string& port : uuids_of(bridge.at("ports"))) {
            for (const std::string& uuid : uuids_of(ports.at(port)->at("interfaces"))) {
                const OvsJson& row = *interfaces.at(uuid);
                all[row.at("name").get<std::string>()] =
                    interface_of_row(bridge.at("name").get<std::string>(), row);
            }
        }
    }
    return all;
}

}  // namespace

bool has_ovs_datapath(const Table& table) {
    return table.link("ovs-system") != nullptr || table.link("ovs-netdev") != nullptr;
}

std::string_view ovs_request() {
    return R"({"id": 0, "method": "transact", "params": ["Open_vSwitch",
        {"op": "select", "table": "Bridge", "where": [], "columns": ["name", "ports"]},
        {"op": "select", "table": "Port", "where": [], "columns": ["_uuid", "interfaces"]},
        {"op": "select", "table": "Interface", "where": [],
         "columns": ["_uuid", "name", "type", "options"]}]})";
}

std::optional<OvsInterfaces> parse_ovs_reply(std::string_view reply) {
    try {
        return interfaces_of_result(OvsJson::parse(reply).at("result"));
    } catch (const std::exception&) {
        return std::nullopt;
    }
}

}  // namespace inquest::netmon
