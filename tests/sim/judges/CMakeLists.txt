inquest_module(inquest_sim_judges WARM
               USES inquest_sim_story
               LIBS fmt::fmt)
