inquest_module(inquest_evidence COLD
               USES inquest_service inquest_storage
               LIBS PkgConfig::SODIUM fmt::fmt Threads::Threads)
