if(VERBS_FOUND)
    inquest_module(inquest_rdma
                   USES inquest_paths
                   LIBS PkgConfig::VERBS fmt::fmt
                   EXCEPT card_thread_absent.cpp)
else()
    inquest_module(inquest_rdma
                   USES inquest_paths
                   LIBS fmt::fmt
                   EXCEPT card_thread.cpp datagrams.cpp window.cpp)
endif()
