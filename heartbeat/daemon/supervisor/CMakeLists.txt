inquest_module(inquest_daemon_supervisor
               USES inquest_daemon_host inquest_paths inquest_watchdog
               LIBS fmt::fmt Threads::Threads)
