inquest_module(inquest_netmon WARM
               USES inquest_core_node
               LIBS PkgConfig::NETLINK nlohmann_json::nlohmann_json fmt::fmt)
