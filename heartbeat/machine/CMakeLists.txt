inquest_module(inquest_machine COLD
               USES inquest_core_cluster inquest_files
               LIBS fmt::fmt)
