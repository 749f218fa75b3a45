inquest_module(inquest_sim_picture
               USES inquest_sim_story
               LIBS fmt::fmt)
