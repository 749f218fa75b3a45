inquest_module(inquest_netmon
               USES inquest_core_node
               LIBS PkgConfig::NETLINK fmt::fmt)
