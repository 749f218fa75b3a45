find_package(CURL 7.85 REQUIRED)
inquest_module(inquest_notifyd COLD
               USES inquest_config inquest_health_host inquest_notify inquest_service
               LIBS CURL::libcurl PkgConfig::SYSTEMD nlohmann_json::nlohmann_json fmt::fmt
                    Threads::Threads
               PROGRAM inquest-notifyd)
target_link_libraries(inquest-notifyd PRIVATE inquest_options)
