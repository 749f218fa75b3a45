add_subdirectory(steps)
add_subdirectory(plan)

inquest_module(inquest_cli_setup COLD
               USES inquest_cli_setup_plan
               LIBS nlohmann_json::nlohmann_json fmt::fmt)
