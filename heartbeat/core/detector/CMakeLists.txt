inquest_module(inquest_core_detector
               USES inquest_core_settings
               LIBS fmt::fmt)
