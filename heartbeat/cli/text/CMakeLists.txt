inquest_module(inquest_cli_text
               USES inquest_ceph inquest_config inquest_incidents inquest_wire
               LIBS nlohmann_json::nlohmann_json)
