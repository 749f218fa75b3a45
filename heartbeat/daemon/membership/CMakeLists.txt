inquest_module(inquest_daemon_membership WARM
               USES inquest_bus inquest_daemon_clients inquest_store
               LIBS asio PkgConfig::SODIUM nlohmann_json::nlohmann_json fmt::fmt
                    Threads::Threads)
