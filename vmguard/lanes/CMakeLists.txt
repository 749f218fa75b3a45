inquest_module(inquest_vmguard_lanes USES inquest_files inquest_service LIBS asio Threads::Threads)
