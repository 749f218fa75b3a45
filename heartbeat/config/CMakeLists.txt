# toml++ is used as headers alone, so that the sanitizers see into it.
inquest_module(inquest_config COLD
               USES inquest_core_cluster
               LIBS asio PkgConfig::SODIUM fmt::fmt)
