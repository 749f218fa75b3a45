inquest_module(inquest_endings
               USES inquest_core inquest_files
               LIBS fmt::fmt)
