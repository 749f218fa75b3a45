if(VERBS_FOUND)
    inquest_module(inquest_rdma
                   USES inquest_paths
                   LIBS PkgConfig::VERBS fmt::fmt
                   EXCEPT card_thread_absent.cpp)
else()
    inquest_module(inquest_rdma
                   USES inquest_paths
                   LIBS fmt::fmt
                   EXCEPT beat_exchange.cpp card.cpp card_thread.cpp datagrams.cpp port_monitor.cpp
                          pulse_exchange.cpp window.cpp)
endif()
