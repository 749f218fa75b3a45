inquest_module(inquest_wire
               USES inquest_core_cluster inquest_core_node inquest_ledger
               LIBS PkgConfig::SODIUM nlohmann_json::nlohmann_json fmt::fmt)
file(GLOB conversations CONFIGURE_DEPENDS beats/*.cpp bus/*.cpp local/*.cpp)
target_sources(inquest_wire PRIVATE ${conversations})
inquest_unity(inquest_wire module ${conversations})
# An object of their own, whose purity tests/tidy checks: the agreement runs on them.
inquest_unity(inquest_wire codecs bus/cluster_codec.cpp bus/ledger_codec.cpp bus/ledger_parts.cpp)
