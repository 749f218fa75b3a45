inquest_module(inquest_cli_remote COLD
               USES inquest_cli_client
               LIBS nlohmann_json::nlohmann_json fmt::fmt Threads::Threads)
