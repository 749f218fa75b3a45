inquest_module(inquest_cli_import_pacemaker COLD
               USES inquest_cli_import_plan inquest_config
               LIBS pugixml fmt::fmt)
