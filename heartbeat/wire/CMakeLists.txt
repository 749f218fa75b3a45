inquest_module(inquest_wire
               USES inquest_core_cluster inquest_core_node inquest_ledger
               LIBS PkgConfig::SODIUM nlohmann_json::nlohmann_json fmt::fmt)
# An object of their own, whose purity tests/tidy checks: the agreement runs on them.
inquest_unity(inquest_wire codecs cluster_codec.cpp ledger_codec.cpp ledger_parts.cpp)
