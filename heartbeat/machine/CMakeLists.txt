inquest_module(inquest_machine
               USES inquest_core_cluster inquest_files
               LIBS fmt::fmt)
