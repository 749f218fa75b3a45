# Pure, and without a shared library: guard, daemon, simulator and libvirt's hook read XML by it.
inquest_module(inquest_domain USES inquest_core_cluster LIBS pugixml)
