inquest_module(inquest_cli_import_plan COLD
               USES inquest_api inquest_proxmox_config inquest_vm_options
               LIBS nlohmann_json::nlohmann_json fmt::fmt)
