inquest_module(inquest_web
               USES inquest_config inquest_health inquest_incidents inquest_service inquest_wire
               LIBS asio PkgConfig::PROMETHEUS PkgConfig::SYSTEMD
                    nlohmann_json::nlohmann_json fmt::fmt
               PROGRAM inquest-webd)
target_link_libraries(inquest-webd PRIVATE inquest_options)
