inquest_module(inquest_bus
               USES inquest_wire
               LIBS PkgConfig::KNET PkgConfig::SODIUM fmt::fmt)
