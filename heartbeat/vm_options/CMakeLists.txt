inquest_module(inquest_vm_options COLD
               USES inquest_config inquest_wire_local
               LIBS fmt::fmt)
