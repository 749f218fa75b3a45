inquest_module(inquest_proxmox_config COLD
               USES inquest_domain inquest_files
               LIBS nlohmann_json::nlohmann_json fmt::fmt Threads::Threads)
