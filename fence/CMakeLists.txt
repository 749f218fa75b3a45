inquest_module(inquest_fence COLD
               USES inquest_config inquest_service inquest_wire
               LIBS asio PkgConfig::SYSTEMD pugixml CLI11::CLI11 fmt::fmt
                    Threads::Threads
               PROGRAM inquest-fenced)
