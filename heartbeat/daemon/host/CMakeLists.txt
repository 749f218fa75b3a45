inquest_module(inquest_daemon_host
               USES inquest_config inquest_reboot_reason inquest_service inquest_threads
                    inquest_wire
               LIBS asio PkgConfig::SYSTEMD nlohmann_json::nlohmann_json fmt::fmt
                    Threads::Threads)
