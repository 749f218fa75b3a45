# The simulated world: the core and the codec as the daemon has them, and no socket, clock, file or
# thread of the machine that it runs on.
inquest_module(inquest_sim_world
               USES inquest_ceph_rules inquest_proxmox_rules
                    inquest_fencing inquest_guests inquest_libvirt_xml inquest_machine
               LIBS fmt::fmt)
