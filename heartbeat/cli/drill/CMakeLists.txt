inquest_module(inquest_cli_drill COLD
               USES inquest_cli_commands
               LIBS nlohmann_json::nlohmann_json fmt::fmt)
