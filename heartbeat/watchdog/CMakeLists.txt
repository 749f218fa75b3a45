inquest_module(inquest_watchdog
               USES inquest_config inquest_files inquest_service inquest_threads inquest_wire
               LIBS fmt::fmt)
