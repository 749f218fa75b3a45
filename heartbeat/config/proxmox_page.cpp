#include "heartbeat/config/proxmox_page.hpp"

#include "heartbeat/config/files.hpp"
#include "heartbeat/config/node_document.hpp"
#include "heartbeat/config/section.hpp"

namespace inquest::config {

ProxmoxPage read_proxmox_page(const Value& root, Complaints& complaints) {
    const Section section("node.toml", "", root, complaints);
    const auto written = section.text("proxmox_page");
    if (!written) return {};
    const auto endpoint = parse_http_endpoint(*written);
    if (!endpoint && !written->empty())
        section.complain(*root.find("proxmox_page"), "proxmox_page",
                         "\"" + *written + "\" is not an address with a port",
                         "write it as in \"[::]:9743\" or \"192.0.2.1:9743\"; \"\" is off");
    return {.is_set = true, .endpoint = endpoint};
}

ProxmoxPage proxmox_page(const std::filesystem::path& folder) {
    Complaints complaints;
    const auto root = parse_node_document(read_texts(folder).node.value_or(""), complaints);
    return root ? read_proxmox_page(*root, complaints) : ProxmoxPage{};
}

std::string with_proxmox_page(std::string node_toml, const HttpEndpoint& endpoint) {
    // Like `node`, the key must come before the first table.
    const std::size_t before_node = node_toml.find("\nnode =");
    const std::size_t place = before_node < node_toml.find('[') ? before_node + 1 : 0;
    return node_toml.insert(place, "proxmox_page = \"" + to_text(endpoint) + "\"\n");
}

}  // namespace inquest::config
