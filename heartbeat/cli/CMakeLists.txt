add_subdirectory(text)
add_subdirectory(arguments)
add_subdirectory(vm_file)
add_subdirectory(client)
add_subdirectory(remote)
add_subdirectory(commands)
add_subdirectory(drill)
add_subdirectory(import)
add_subdirectory(setup)

inquest_module(inquest_cli COLD
               USES inquest_cli_drill inquest_cli_import inquest_cli_setup inquest_netconsole
               LIBS PkgConfig::SODIUM nlohmann_json::nlohmann_json CLI11::CLI11 fmt::fmt
               PROGRAM inquest)
inquest_link_first(inquest inquest_cli_text)
