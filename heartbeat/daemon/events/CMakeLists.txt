inquest_module(inquest_daemon_events COLD
               USES inquest_daemon_host inquest_incidents inquest_store
               LIBS nlohmann_json::nlohmann_json fmt::fmt Threads::Threads)
