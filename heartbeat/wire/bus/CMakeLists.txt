inquest_module(inquest_wire_bus
               USES inquest_core_cluster inquest_ledger inquest_wire_bytes
               LIBS PkgConfig::SODIUM fmt::fmt)
# The agreement calls these, so they are a separate object whose purity tests/tidy checks.
inquest_unity(inquest_wire_bus codecs cluster_codec.cpp ledger_codec.cpp ledger_parts.cpp)
