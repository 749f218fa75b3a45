add_subdirectory(lanes)
add_subdirectory(libvirt)
add_subdirectory(proxmox)
add_subdirectory(writes)

inquest_module(inquest_vmguard
               USES inquest_ceph inquest_proxmox inquest_vmguard_libvirt inquest_vmguard_writes
               LIBS asio PkgConfig::SYSTEMD CLI11::CLI11
                    fmt::fmt Threads::Threads
               PROGRAM inquest-guardd)
add_subdirectory(hook)
