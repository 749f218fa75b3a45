inquest_module(inquest_bus
               USES inquest_threads inquest_wire
               LIBS asio PkgConfig::KNET PkgConfig::SODIUM fmt::fmt ${CMAKE_DL_LIBS})
