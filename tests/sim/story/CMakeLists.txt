inquest_module(inquest_sim_story
               USES inquest_sim_world
               LIBS fmt::fmt)
