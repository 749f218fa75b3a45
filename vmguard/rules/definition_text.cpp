// The form of a Definition on the guard's disk: one XML element, in format 1.
#include "vmguard/domain/xml_document.hpp"
#include "vmguard/rules/definition.hpp"

namespace inquest::vmguard {
namespace {

template <typename Record, typename Each>
void numbers(Record& definition, const Each& each) {
    each("rests-on", definition.rests_on);
    each("since", definition.ownership_index);
    each("epoch", definition.epoch);
    each("unagreed", definition.unagreed);
    each("stray-edit", definition.stray_edit);
    each("drifted", definition.drifted);
    each("unsure", definition.disks_unknown);
}

}  // namespace

std::string to_text(const Definition& definition) {
    XmlDocument record("<definition format='1'/>");
    numbers(definition, [&](const char* name, std::uint64_t value) {
        record.root.append_attribute(name) = value;
    });
    if (definition.seen) record.root.append_child("seen").text() = definition.seen->c_str();
    record.root.append_child("current").text() = definition.current.c_str();
    for (const std::string& target : definition.pending)
        record.root.append_child("pending").text() = target.c_str();
    return record.text();
}

std::optional<Definition> parse_definition(std::string_view text) {
    const XmlDocument record(text);
    if (!record.parsed || record.root.attribute("format").as_int() != 1) return std::nullopt;
    Definition definition;
    numbers(definition, [&]<typename Number>(const char* name, Number& value) {
        value = static_cast<Number>(record.root.attribute(name).as_ullong());
    });
    if (record.root.child("seen")) definition.seen = record.root.child_value("seen");
    definition.current = record.root.child_value("current");
    for (const pugi::xml_node& target : record.root.children("pending"))
        definition.pending.insert(target.child_value());
    return definition;
}

}  // namespace inquest::vmguard
