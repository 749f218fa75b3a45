inquest_module(inquest_notify COLD FLAT
               USES inquest_health inquest_incidents inquest_wire
               LIBS PkgConfig::SODIUM nlohmann_json::nlohmann_json fmt::fmt)
