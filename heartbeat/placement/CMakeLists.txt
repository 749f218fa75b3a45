# Pure, so that the simulator runs it too.
inquest_module(inquest_placement
               USES inquest_core_cluster
               LIBS fmt::fmt)
