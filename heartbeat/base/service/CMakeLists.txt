inquest_module(inquest_service
               USES inquest_base
               LIBS fmt::fmt)
