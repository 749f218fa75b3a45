inquest_module(inquest_daemon_node
               USES inquest_daemon_control
               LIBS asio PkgConfig::SYSTEMD fmt::fmt Threads::Threads)
