inquest_module(inquest_cli_setup_plan COLD
               USES inquest_cli_setup_steps inquest_forecast
               LIBS nlohmann_json::nlohmann_json fmt::fmt)
