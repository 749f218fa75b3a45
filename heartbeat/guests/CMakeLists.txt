# Which VMs this node should run, and how they fare: pure, so that the simulator runs it too.
inquest_module(inquest_guests WARM
               USES inquest_agreement inquest_api inquest_config inquest_domain inquest_vm_options
               LIBS nlohmann_json::nlohmann_json fmt::fmt)
