inquest_module(inquest_core_node
               USES inquest_core_detector
               LIBS fmt::fmt)
