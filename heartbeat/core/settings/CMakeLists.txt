inquest_module(inquest_core_settings
               USES inquest_base
               LIBS fmt::fmt)
