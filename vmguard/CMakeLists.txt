add_subdirectory(lanes)
add_subdirectory(libvirt)
add_subdirectory(proxmox)

inquest_module(inquest_vmguard
               USES inquest_ceph inquest_proxmox inquest_vmguard_libvirt
               LIBS asio PkgConfig::SYSTEMD CLI11::CLI11
                    fmt::fmt Threads::Threads
               PROGRAM inquest-guardd)
add_subdirectory(hook)
