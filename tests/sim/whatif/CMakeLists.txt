inquest_module(inquest_sim_whatif COLD
               USES inquest_sim_world
               LIBS nlohmann_json::nlohmann_json fmt::fmt)
