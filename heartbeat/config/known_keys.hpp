// The keys of cluster.toml and node.toml. The readers accept no other key; `inquest config keys`
// and the manual print these tables.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace inquest::config {

struct KnownKey {
    std::string_view name;
    std::string preset;  ///< the default, or "required"; empty: none
    std::string_view meaning;
};

struct KeyTable {
    std::string_view file;
    std::string_view header;  ///< as in the file, such as "[[path]]"; empty: the top level
    std::vector<KnownKey> keys;
};

std::vector<KeyTable> key_tables();

/// The names in one table of cluster.toml or node.toml, by its header.
std::vector<std::string_view> keys_of_cluster_table(std::string_view header);
std::vector<std::string_view> keys_of_node_table(std::string_view header);

}  // namespace inquest::config
