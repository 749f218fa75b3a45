// A parsed XML text.
#pragma once

#include <pugixml.hpp>
#include <sstream>
#include <string>
#include <string_view>

namespace inquest::vmguard {

struct XmlDocument {
    explicit XmlDocument(std::string_view xml)
        : parsed(document.load_buffer(xml.data(), xml.size())), root(document.document_element()) {}

    std::string text() const {
        std::ostringstream stream;
        document.save(stream, "  ", pugi::format_indent | pugi::format_no_declaration);
        return stream.str();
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
