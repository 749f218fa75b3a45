add_subdirectory(host)
add_subdirectory(events)
add_subdirectory(supervisor)
add_subdirectory(actors)
add_subdirectory(network)
add_subdirectory(membership)
add_subdirectory(control)

inquest_module(inquest_daemon
               USES inquest_daemon_control inquest_machine
               LIBS asio PkgConfig::SYSTEMD PkgConfig::SODIUM CLI11::CLI11
                    nlohmann_json::nlohmann_json fmt::fmt Threads::Threads
               PROGRAM inquestd)
