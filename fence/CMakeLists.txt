inquest_module(inquest_fence COLD
               USES inquest_config inquest_service inquest_wire
               LIBS asio PkgConfig::SYSTEMD pugixml fmt::fmt
                    Threads::Threads
               PROGRAM inquest-fenced)
target_link_libraries(inquest-fenced PRIVATE inquest_options)
