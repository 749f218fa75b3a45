// The configuration in a CIB, with templates, defaults and references resolved. The status section
// is not read.
#pragma once

#include "heartbeat/cli/import/pacemaker/notes.hpp"
#include "heartbeat/cli/import/pacemaker/values.hpp"

#include <map>
#include <pugixml.hpp>
#include <string>
#include <vector>

namespace inquest::cli::importing::pacemaker {

struct Primitive {
    std::string standard{};  ///< "ocf", "stonith"
    std::string type{};
    std::string group{};  ///< the group that keeps it on one node with others
    bool is_cloned = false;
    Attributes parameters{};
    Attributes meta{};
    Attributes operations{};  ///< "stop timeout", "monitor interval"
};

struct ClusterNode {
    std::string uname;
    Attributes attributes{};  ///< the permanent ones, `#uname`, `#id` and `#kind`
    std::string member{};     ///< its name in Inquest
};

class Cib {
 public:
    /// Throws InputError. Both arguments must outlive the object.
    Cib(const InputFile& file, Notes& notes);

    pugi::xml_node section(const char* name) const { return configuration_.child(name); }
    /// Follows an `id-ref`.
    pugi::xml_node resolved(pugi::xml_node element) const;
    /// The resources that a tag or a template stands for; else the id itself.
    Words resources_of(const std::string& id) const;
    /// The primitives of those resources, in the order of their groups.
    Words primitives_of(const std::string& id) const;
    /// Ignores case, as Pacemaker does. nullptr: there is no such node.
    const ClusterNode* node(const std::string& uname) const;
    [[noreturn]] void fail(pugi::xml_node element, const std::string& what,
                           const std::string& remedy) const;

    struct Group {
        std::string id;
        bool is_ordered = true;
        bool is_colocated = true;
    };

    std::vector<ClusterNode> nodes;
    std::map<std::string, Primitive> primitives;
    Words primitive_ids;  ///< in the order of the file
    Words top_level_ids;
    std::vector<Group> groups;
    Attributes properties;
    Attributes operation_defaults;

 private:
    void load();
    void index(pugi::xml_node element, int depth);
    Attributes attribute_sets(pugi::xml_node parent, const char* kind) const;
    void read_nodes();
    void read_resource(pugi::xml_node element, const Primitive& parent);
    void read_settings(pugi::xml_node element, Primitive& resource) const;

    const InputFile& file_;
    Notes& notes_;
    pugi::xml_document document_;
    pugi::xml_node configuration_;
    std::map<std::string, pugi::xml_node> elements_;  ///< by "name id"
    std::map<std::string, Words> aliases_;            ///< of tags and templates
    std::map<std::string, Words> contents_;           ///< the primitives of each resource
};

/// The XML attributes, without `id` and `description`.
Attributes attributes_of(pugi::xml_node element);
std::string id_of(pugi::xml_node element);

/// Reports each setting that no reader has taken, by its name alone.
void report_rest(const Attributes& rest, const std::string& kind, const std::string& id,
                 Notes& notes);

}  // namespace inquest::cli::importing::pacemaker
