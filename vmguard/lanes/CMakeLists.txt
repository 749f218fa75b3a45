inquest_module(inquest_vmguard_lanes LIBS asio Threads::Threads)
