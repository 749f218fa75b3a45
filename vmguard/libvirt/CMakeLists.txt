inquest_module(inquest_vmguard_libvirt
               USES inquest_files inquest_service inquest_storage inquest_vmguard_rules
               LIBS asio PkgConfig::LIBVIRT fmt::fmt Threads::Threads)
