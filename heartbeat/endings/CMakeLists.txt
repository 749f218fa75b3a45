inquest_module(inquest_endings
               USES inquest_core_settings inquest_files
               LIBS fmt::fmt)
