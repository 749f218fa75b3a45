inquest_module(inquest_wire_beats
               USES inquest_core_node inquest_wire_bytes
               LIBS PkgConfig::SODIUM fmt::fmt)
