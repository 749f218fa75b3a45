add_subdirectory(host)
add_subdirectory(events)
add_subdirectory(supervisor)
add_subdirectory(clients)
add_subdirectory(network)
add_subdirectory(membership)
add_subdirectory(control)
add_subdirectory(node)

inquest_module(inquest_daemon
               USES inquest_daemon_node inquest_machine
               LIBS asio PkgConfig::SYSTEMD PkgConfig::SODIUM
                    nlohmann_json::nlohmann_json fmt::fmt Threads::Threads
               PROGRAM inquestd)
target_link_libraries(inquestd PRIVATE inquest_options)
inquest_link_first(inquestd inquest_core_detector inquest_core_node inquest_wire_beats inquest_paths
                   inquest_daemon_node inquest_daemon_control inquest_agreement)
