inquest_module(inquest_cli_commands COLD
               USES inquest_cli_remote inquest_machine inquest_proxmox_config inquest_rdma
                    inquest_watchdog inquest_cli_vm_file inquest_evidence inquest_netmon
               LIBS PkgConfig::SODIUM nlohmann_json::nlohmann_json fmt::fmt Threads::Threads)
