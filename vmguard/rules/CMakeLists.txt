# What to do with each VM: no clock, socket or hypervisor, so that the simulator runs it too.
inquest_module(inquest_vmguard_rules WARM
               USES inquest_domain inquest_wire
               LIBS pugixml fmt::fmt)
