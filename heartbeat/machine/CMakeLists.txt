inquest_module(inquest_machine
               USES inquest_core inquest_files
               LIBS fmt::fmt)
