inquest_module(inquest_cli_text
               USES inquest_api inquest_ceph inquest_config inquest_health inquest_incidents
                    inquest_wire inquest_vm_options
               LIBS nlohmann_json::nlohmann_json)
