inquest_module(inquest_cli_vm_file COLD
               USES inquest_api inquest_cli_arguments inquest_cli_text
               LIBS nlohmann_json::nlohmann_json fmt::fmt)
