add_subdirectory(config)
add_subdirectory(rules)

inquest_module(inquest_proxmox COLD
               USES inquest_config inquest_proxmox_rules inquest_service inquest_storage
                    inquest_qemu inquest_vmguard_lanes
               LIBS asio nlohmann_json::nlohmann_json fmt::fmt Threads::Threads)
