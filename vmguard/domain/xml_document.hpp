// A parsed XML text.
#pragma once

#include "heartbeat/core/cluster/vm_definition.hpp"

#include <pugixml.hpp>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>

namespace inquest::vmguard {

/// True for an attribute of a disk that says what libvirt assumes without it.
inline bool is_disk_default(const pugi::xml_node& element, const pugi::xml_attribute& attribute) {
    const std::string_view part = element.name(), name = attribute.name();
    const std::string_view value = attribute.value();
    if (part == "disk") return name == "device" && value == "disk";
    if (std::string_view(element.parent().name()) != "disk") return false;
    if (part == "driver") return name == "name" && value == "qemu";
    return part == "address" && (value == "0" || (name == "domain" && value == "0x0000"));
}

inline void remove_disk_defaults(pugi::xml_node element) {
    for (pugi::xml_attribute next = element.first_attribute(); next;) {
        const pugi::xml_attribute attribute = std::exchange(next, next.next_attribute());
        if (is_disk_default(element, attribute)) element.remove_attribute(attribute);
    }
    for (const pugi::xml_node& child : element.children()) remove_disk_defaults(child);
}

struct XmlDocument {
    explicit XmlDocument(std::string_view xml)
        : parsed(document.load_buffer(xml.data(), xml.size())), root(document.document_element()) {}

    /// A text that is too long for the ledger of level 2 loses its layout and the defaults of its
    /// disks. The threshold stays at higher levels, because the digests of definitions rest on it.
    std::string text() const {
        std::ostringstream indented, compact;
        document.save(indented, "  ", pugi::format_indent | pugi::format_no_declaration);
        if (indented.view().size() <= limits_at(2).definition_bytes_of_vm) return indented.str();
        pugi::xml_document copy;
        copy.reset(document);
        remove_disk_defaults(copy.child("domain").child("devices"));
        copy.save(compact, "", pugi::format_raw | pugi::format_no_declaration);
        return compact.str();
    }

    pugi::xml_document document;
    pugi::xml_parse_result parsed;
    pugi::xml_node root;
};

inline void set_attribute(pugi::xml_node element, const char* name, const char* value) {
    pugi::xml_attribute attribute = element.attribute(name);
    (attribute ? attribute : element.append_attribute(name)).set_value(value);
}

}  // namespace inquest::vmguard
