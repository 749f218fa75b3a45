add_subdirectory(plan)

inquest_module(inquest_cli_import COLD
               USES inquest_cli_commands inquest_cli_import_plan
               LIBS nlohmann_json::nlohmann_json fmt::fmt)
