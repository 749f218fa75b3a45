add_subdirectory(host)
add_subdirectory(events)
add_subdirectory(supervisor)
add_subdirectory(actors)
add_subdirectory(network)
add_subdirectory(membership)
add_subdirectory(control)
add_subdirectory(node)

inquest_module(inquest_daemon
               USES inquest_daemon_node inquest_machine
               LIBS asio PkgConfig::SYSTEMD PkgConfig::SODIUM CLI11::CLI11
                    nlohmann_json::nlohmann_json fmt::fmt Threads::Threads
               PROGRAM inquestd)
