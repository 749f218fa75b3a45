add_subdirectory(rules)

inquest_module(inquest_ceph COLD
               USES inquest_ceph_rules inquest_service
               LIBS nlohmann_json::nlohmann_json fmt::fmt)
