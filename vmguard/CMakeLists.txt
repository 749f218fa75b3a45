add_subdirectory(lanes)
add_subdirectory(libvirt)
add_subdirectory(migration)
add_subdirectory(proxmox)
add_subdirectory(qemu)
add_subdirectory(writes)

inquest_module(inquest_vmguard COLD
               USES inquest_ceph inquest_migration inquest_proxmox inquest_vmguard_writes
               LIBS asio PkgConfig::SYSTEMD
                    fmt::fmt Threads::Threads
               PROGRAM inquest-guardd)
target_link_libraries(inquest-guardd PRIVATE inquest_options)
add_subdirectory(hook)
