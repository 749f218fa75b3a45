inquest_module(inquest_sim_swarm COLD
               USES inquest_sim_judges
               LIBS fmt::fmt Threads::Threads)
