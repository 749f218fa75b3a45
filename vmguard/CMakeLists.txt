inquest_module(inquest_vmguard
               USES inquest_files inquest_service inquest_storage inquest_vmguard_rules
               LIBS asio PkgConfig::SYSTEMD PkgConfig::LIBVIRT CLI11::CLI11
                    fmt::fmt Threads::Threads
               PROGRAM inquest-guardd)
add_subdirectory(hook)
