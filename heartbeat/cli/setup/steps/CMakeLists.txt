inquest_module(inquest_cli_setup_steps COLD
               USES inquest_cli_commands inquest_netconsole inquest_netmon
               LIBS asio nlohmann_json::nlohmann_json fmt::fmt)
# At -Og, g++ 12 wrongly reports uninitialised members inside <regex>.
target_compile_options(inquest_cli_setup_steps PRIVATE ${INQUEST_WARM})
