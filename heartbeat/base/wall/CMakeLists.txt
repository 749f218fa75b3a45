inquest_module(inquest_wall COLD USES inquest_base LIBS fmt::fmt)
