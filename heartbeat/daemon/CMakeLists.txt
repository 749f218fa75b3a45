inquest_module(inquest_daemon
               USES inquest_bus inquest_endings inquest_guests inquest_machine inquest_netmon
                    inquest_rdma inquest_store inquest_watchdog
               LIBS asio PkgConfig::SYSTEMD PkgConfig::SODIUM CLI11::CLI11
                    nlohmann_json::nlohmann_json fmt::fmt Threads::Threads
               PROGRAM inquestd)
