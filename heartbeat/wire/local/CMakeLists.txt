inquest_module(inquest_wire_local WARM
               USES inquest_core_node inquest_wire_bus
               LIBS nlohmann_json::nlohmann_json fmt::fmt)
