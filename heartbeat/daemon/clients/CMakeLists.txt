inquest_module(inquest_daemon_clients WARM
               USES inquest_daemon_host inquest_fencing inquest_guests
               LIBS asio fmt::fmt Threads::Threads)
