inquest_module(inquest_daemon_network
               USES inquest_daemon_host inquest_netmon inquest_rdma
               LIBS asio fmt::fmt Threads::Threads)
