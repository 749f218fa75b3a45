# The decisions of the back end: no clock, file or process, so that the simulator runs them too.
inquest_module(inquest_proxmox_rules WARM
               USES inquest_proxmox_config inquest_vmguard_rules)
