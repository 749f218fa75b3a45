inquest_module(inquest_wire_bytes
               USES inquest_base
               LIBS PkgConfig::SODIUM fmt::fmt)
