# Pure, so that the simulator runs it too.
inquest_module(inquest_fencing WARM
               USES inquest_agreement
               LIBS fmt::fmt)
