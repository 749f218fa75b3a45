inquest_module(inquest_web
               USES inquest_config inquest_incidents inquest_service inquest_wire
               LIBS asio PkgConfig::PROMETHEUS PkgConfig::SYSTEMD CLI11::CLI11
                    nlohmann_json::nlohmann_json fmt::fmt
               PROGRAM inquest-webd)
