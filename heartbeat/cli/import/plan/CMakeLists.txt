inquest_module(inquest_cli_import_plan COLD
               USES inquest_proxmox_config
               LIBS nlohmann_json::nlohmann_json fmt::fmt)
