inquest_module(inquest_endings COLD
               USES inquest_core_settings inquest_files
               LIBS fmt::fmt)
