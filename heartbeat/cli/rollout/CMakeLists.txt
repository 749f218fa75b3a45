inquest_module(inquest_cli_rollout COLD
               USES inquest_cli_setup inquest_forecast
               LIBS nlohmann_json::nlohmann_json fmt::fmt)
