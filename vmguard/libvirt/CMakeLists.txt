add_subdirectory(xml)

inquest_module(inquest_vmguard_libvirt COLD
               USES inquest_evidence inquest_files inquest_libvirt_xml inquest_qemu
                    inquest_vmguard_lanes
               LIBS asio PkgConfig::LIBVIRT PkgConfig::SODIUM pugixml fmt::fmt Threads::Threads)
