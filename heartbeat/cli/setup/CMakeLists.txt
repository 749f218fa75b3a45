inquest_module(inquest_cli_setup COLD
               USES inquest_cli_commands inquest_netmon
               LIBS nlohmann_json::nlohmann_json fmt::fmt)
