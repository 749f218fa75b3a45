inquest_module(inquest_cli
               USES inquest_incidents inquest_machine inquest_rdma inquest_watchdog
               LIBS PkgConfig::SODIUM nlohmann_json::nlohmann_json CLI11::CLI11 fmt::fmt
               PROGRAM inquest)
