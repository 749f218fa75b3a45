// `proxmox_page` of node.toml: where the status page is served behind the log-in of Proxmox VE.
#pragma once

#include "heartbeat/config/complaint.hpp"
#include "heartbeat/config/document.hpp"
#include "heartbeat/config/http_endpoint.hpp"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

namespace inquest::config {

inline constexpr std::uint16_t proxmox_page_port = 9743;

/// The node's certificate chain and key. inquest-guardd writes it, and inquest-webd reads it.
inline constexpr const char* page_certificate_file = "/run/inquest-webd/certificate.pem";
inline constexpr std::size_t page_certificate_bytes_max = 128 * 1024;

struct ProxmoxPage {
    bool is_set = false;
    std::optional<HttpEndpoint> endpoint{};  ///< nothing: it is off
};

/// `root` is node.toml.
ProxmoxPage read_proxmox_page(const Value& root, Complaints& complaints);

/// The same for the node.toml of a folder.
ProxmoxPage proxmox_page(const std::filesystem::path& folder);

/// Adds the key to a text of node.toml that lacks it.
std::string with_proxmox_page(std::string node_toml, const HttpEndpoint& endpoint);

}  // namespace inquest::config
