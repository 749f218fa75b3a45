add_subdirectory(config)
add_subdirectory(rules)

inquest_module(inquest_proxmox COLD
               USES inquest_api_client inquest_config inquest_incidents inquest_proxmox_rules
                    inquest_evidence inquest_qemu inquest_vmguard_lanes
               LIBS asio nlohmann_json::nlohmann_json fmt::fmt Threads::Threads)
