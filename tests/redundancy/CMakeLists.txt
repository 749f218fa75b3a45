inquest_module(inquest_redundancy WARM
               USES inquest_daemon_control inquest_sim_judges
               LIBS fmt::fmt
               PROGRAM inquest-redundancy)
target_link_libraries(inquest-redundancy PRIVATE inquest_options)
