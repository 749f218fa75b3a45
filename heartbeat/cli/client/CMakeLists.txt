inquest_module(inquest_cli_client COLD
               USES inquest_api_client inquest_cli_arguments inquest_cli_text inquest_health_host
                    inquest_service
               LIBS nlohmann_json::nlohmann_json fmt::fmt Threads::Threads)
