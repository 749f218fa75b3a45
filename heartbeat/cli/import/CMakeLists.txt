add_subdirectory(plan)
add_subdirectory(pacemaker)

inquest_module(inquest_cli_import COLD
               USES inquest_cli_commands inquest_cli_import_pacemaker
               LIBS nlohmann_json::nlohmann_json fmt::fmt)
