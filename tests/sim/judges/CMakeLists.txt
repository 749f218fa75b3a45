inquest_module(inquest_sim_judges
               USES inquest_sim_story
               LIBS fmt::fmt)
