inquest_module(inquest_sim_story COLD
               USES inquest_sim_world
               LIBS fmt::fmt)
