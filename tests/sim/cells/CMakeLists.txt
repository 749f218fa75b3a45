inquest_module(inquest_sim_cells
               USES inquest_sim_swarm
               LIBS fmt::fmt)
