inquest_module(inquest_paths
               USES inquest_service inquest_threads inquest_wire
               LIBS asio fmt::fmt)
