add_subdirectory(config)

inquest_module(inquest_proxmox COLD
               USES inquest_config inquest_proxmox_config inquest_service inquest_storage
                    inquest_qemu inquest_vmguard_lanes inquest_vmguard_rules
               LIBS asio nlohmann_json::nlohmann_json fmt::fmt Threads::Threads)
