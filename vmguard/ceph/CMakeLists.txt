inquest_module(inquest_ceph COLD
               USES inquest_domain inquest_service
               LIBS nlohmann_json::nlohmann_json fmt::fmt)
