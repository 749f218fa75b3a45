inquest_module(inquest_wire_bytes
               USES inquest_base
               LIBS PkgConfig::SODIUM nlohmann_json::nlohmann_json fmt::fmt)
