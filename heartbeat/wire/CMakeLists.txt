inquest_module(inquest_wire
               USES inquest_core_cluster inquest_core_node inquest_ledger
               LIBS PkgConfig::SODIUM nlohmann_json::nlohmann_json fmt::fmt)
