inquest_module(inquest_incidents COLD
               USES inquest_core_node inquest_reboot_reason
               LIBS nlohmann_json::nlohmann_json fmt::fmt)
