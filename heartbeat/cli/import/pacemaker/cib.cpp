#include "heartbeat/cli/import/pacemaker/cib.hpp"

#include "heartbeat/cli/import/plan/ha_files.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <functional>

namespace inquest::cli::importing::pacemaker {
namespace {

constexpr int nesting_max = 32;
constexpr std::size_t primitives_max = 4096;
constexpr std::size_t attributes_max = 256;
constexpr const char* export_again = "export the CIB with `cibadmin --query`";

int line_at(std::string_view text, std::ptrdiff_t offset) {
    return 1 + static_cast<int>(
                   std::ranges::count(text.substr(0, static_cast<std::size_t>(offset)), '\n'));
}

int precedence(pugi::xml_node set) {
    if (id_of(set) == "cib-bootstrap-options") return infinity + 1;
    return parse_score(set.attribute("score").value()).value_or(0);
}

}  // namespace

Cib::Cib(const InputFile& file, Notes& notes) : file_(file), notes_(notes) {
    load();
    index(configuration_, 0);
    properties = attribute_sets(section("crm_config"), "cluster_property_set");
    operation_defaults = attribute_sets(section("op_defaults"), "meta_attributes");
    read_nodes();
    const Primitive defaults{.meta = attribute_sets(section("rsc_defaults"), "meta_attributes")};
    for (const pugi::xml_node element : section("resources").children()) {
        if (is_one_of(element.name(), {"template", ""})) continue;
        top_level_ids.push_back(id_of(element));
        read_resource(element, defaults);
    }
    for (const pugi::xml_node tag : section("tags").children("tag")) {
        for (const pugi::xml_node reference : tag.children("obj_ref"))
            aliases_[id_of(tag)].push_back(id_of(reference));
    }
    for (const pugi::xml_node alert : section("alerts").children("alert"))
        notes.task(id_of(alert), "Alert agents are not imported. Set up Inquest's notifications.");
    for (const pugi::xml_node other : configuration_.children()) {
        if (other.first_child() &&
            !is_one_of(other.name(), {"crm_config", "nodes", "resources", "constraints", "tags",
                                      "alerts", "rsc_defaults", "op_defaults", "fencing-topology"}))
            notes.omit(other.name(), "this section of the CIB");
    }
}

void Cib::load() {
    const pugi::xml_parse_result parsed =
        document_.load_buffer(file_.text.data(), file_.text.size());
    if (!parsed)
        reject(file_.name, line_at(file_.text, parsed.offset), "",
               fmt::format("expected XML ({})", lower_case(parsed.description())), export_again);
    configuration_ = document_.child("configuration");
    if (!configuration_) configuration_ = document_.child("cib").child("configuration");
    if (!configuration_)
        fail(document_.document_element(), "expected <cib> with a <configuration>", export_again);
}

void Cib::index(pugi::xml_node element, int depth) {
    if (depth > nesting_max)
        fail(element, fmt::format("is nested deeper than {} elements", nesting_max), export_again);
    if (is_one_of(element.name(), {"attributes"}))
        fail(element, "is a syntax from before Pacemaker 1.0", "run `cibadmin --upgrade`");
    elements_.emplace(element.name() + (" " + id_of(element)), element);
    for (const pugi::xml_node child : element.children()) index(child, depth + 1);
}

void Cib::fail(pugi::xml_node element, const std::string& what, const std::string& remedy) const {
    const std::string id = id_of(element);
    reject(file_.name, line_at(file_.text, element.offset_debug()),
           id.empty() ? element.name() : id, what, remedy);
}

pugi::xml_node Cib::resolved(pugi::xml_node element) const {
    const std::string reference = element.attribute("id-ref").value();
    if (reference.empty()) return element;
    const auto found = elements_.find(element.name() + (" " + reference));
    if (found == elements_.end())
        fail(element, "refers to " + reference + ", which does not exist", export_again);
    return found->second;
}

Attributes Cib::attribute_sets(pugi::xml_node parent, const char* kind) const {
    std::multimap<int, pugi::xml_node, std::greater<>> sets;
    for (const pugi::xml_node set : parent.children(kind))
        sets.emplace(precedence(resolved(set)), resolved(set));
    Attributes all;
    for (const auto& [score, set] : sets) {
        const bool is_conditional = !set.child("rule").empty();
        Words names;
        for (const pugi::xml_node written : set.children("nvpair")) {
            const pugi::xml_node pair = resolved(written);
            names.emplace_back(written.attribute("name").as_string(pair.attribute("name").value()));
            const std::string value = pair.attribute("value").value();
            if (!is_conditional && value != "#default") all.values.emplace(names.back(), value);
        }
        if (all.values.size() > attributes_max)
            fail(set, fmt::format("has more than {} settings", attributes_max),
                 "remove unused ones");
        if (is_conditional && !names.empty())
            notes_.task(id_of(set),
                        "Settings that depend on a rule are not imported. Check whether you need " +
                            listing(names) + ".");
    }
    return all;
}

void Cib::read_nodes() {
    for (const pugi::xml_node element : section("nodes").children("node")) {
        const std::string uname = element.attribute("uname").value();
        if (!is_one_of(element.attribute("type").value(), {"", "member", "normal"})) {
            notes_.omit(uname, "remote, guest and ping nodes");
            continue;
        }
        Attributes attributes = attribute_sets(element, "instance_attributes");
        attributes.inherit({{{"#uname", uname}, {"#id", id_of(element)}, {"#kind", "cluster"}}});
        nodes.push_back({uname, attributes});
        report_rest(attribute_sets(element, "utilization"), "utilization", uname, notes_);
    }
}

/// What `resource` has already takes precedence.
void Cib::read_settings(pugi::xml_node element, Primitive& resource) const {
    resource.standard = element.attribute("class").value();
    resource.type = element.attribute("type").value();
    resource.parameters.inherit(attribute_sets(element, "instance_attributes"));
    resource.meta.inherit(attribute_sets(element, "meta_attributes"));
    report_rest(attribute_sets(element, "utilization"), "utilization", id_of(element), notes_);
    for (const pugi::xml_node operation : resolved(element.child("operations")).children("op")) {
        Attributes settings = attributes_of(operation);
        const std::string prefix = settings.take("name") + " ";
        settings.inherit(attribute_sets(operation, "meta_attributes"));
        settings.inherit(attribute_sets(operation, "instance_attributes"));
        if (parse_time(settings.get("interval")) == Duration::zero()) settings.take("interval");
        for (const auto& [name, value] : settings.values)
            resource.operations.values.emplace(prefix + name, value);
    }
}

void Cib::read_resource(pugi::xml_node element, const Primitive& parent) {
    const std::string id = id_of(element), kind = element.name();
    if (id.empty() || contents_.contains(id)) fail(element, "needs a unique id", export_again);
    Words& contents = contents_[id];
    Primitive resource{.group = parent.group, .is_cloned = parent.is_cloned};
    read_settings(element, resource);
    if (const std::string name = element.attribute("template").value(); !name.empty()) {
        const auto found = elements_.find("template " + name);
        if (found == elements_.end())
            fail(element, "its template " + name + " is missing", export_again);
        read_settings(found->second, resource);
        aliases_[name].push_back(id);
    }
    resource.parameters.inherit(parent.parameters);
    resource.meta.inherit(parent.meta);
    if (kind == "group") {
        groups.push_back({id, resource.meta.take("ordered", parse_boolean).value_or(true),
                          resource.meta.take("collocated", parse_boolean).value_or(true)});
        if (groups.back().is_colocated) resource.group = id;
    } else if (kind == "clone" || kind == "master") {
        resource.is_cloned = true;
    } else {
        if (primitives.size() == primitives_max)
            fail(element, fmt::format("an import reads {} resources", primitives_max),
                 "remove those that are no VMs from a copy of the CIB");
        if (kind != "primitive") resource = {.type = kind, .is_cloned = true};
        primitives[id] = resource;
        primitive_ids.push_back(id);
        contents.push_back(id);
    }
    for (const pugi::xml_node child : element.children()) {
        if (!is_one_of(child.name(), {"primitive", "group"})) continue;
        read_resource(child, resource);
        const Words& inner = contents_.at(id_of(child));
        contents.insert(contents.end(), inner.begin(), inner.end());
    }
}

Words Cib::resources_of(const std::string& id) const {
    const auto found = aliases_.find(id);
    return found == aliases_.end() ? Words{id} : found->second;
}

Words Cib::primitives_of(const std::string& id) const {
    Words all;
    for (const std::string& resource : resources_of(id)) {
        if (const auto found = contents_.find(resource); found != contents_.end())
            all.insert(all.end(), found->second.begin(), found->second.end());
    }
    return all;
}

const ClusterNode* Cib::node(const std::string& uname) const {
    for (const ClusterNode& one : nodes) {
        if (lower_case(one.uname) == lower_case(uname)) return &one;
    }
    return nullptr;
}

Attributes attributes_of(pugi::xml_node element) {
    Attributes all;
    for (const pugi::xml_attribute attribute : element.attributes()) {
        if (!is_one_of(attribute.name(), {"id", "description"}))
            all.values[attribute.name()] = attribute.value();
    }
    return all;
}

std::string id_of(pugi::xml_node element) { return element.attribute("id").value(); }

void report_rest(const Attributes& rest, const std::string& kind, const std::string& id,
                 Notes& notes) {
    for (const auto& [name, value] : rest.values) notes.omit(id, fmt::format("{} {}", kind, name));
}

}  // namespace inquest::cli::importing::pacemaker
