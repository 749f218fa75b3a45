inquest_module(inquest_sim_picture COLD
               USES inquest_sim_story
               LIBS fmt::fmt)
