inquest_module(inquest_core_cluster
               USES inquest_core_settings
               LIBS fmt::fmt)
