inquest_module(inquest_core_cluster WARM
               USES inquest_core_settings
               LIBS fmt::fmt)
