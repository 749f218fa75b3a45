inquest_module(inquest_libvirt_xml COLD
               USES inquest_vmguard_rules
               LIBS pugixml fmt::fmt)
