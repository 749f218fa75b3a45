pkg_check_modules(GNUTLS REQUIRED IMPORTED_TARGET GLOBAL gnutls)
pkg_check_modules(LIBVIRT_ADMIN REQUIRED IMPORTED_TARGET GLOBAL libvirt-admin)

inquest_module(inquest_migration COLD
               USES inquest_config inquest_vmguard_libvirt
               LIBS PkgConfig::GNUTLS PkgConfig::LIBVIRT PkgConfig::LIBVIRT_ADMIN PkgConfig::SYSTEMD
                    pugixml nlohmann_json::nlohmann_json fmt::fmt Threads::Threads
               PROGRAM inquest-migration)
target_link_libraries(inquest-migration PRIVATE inquest_options)
