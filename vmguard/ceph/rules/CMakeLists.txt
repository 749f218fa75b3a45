inquest_module(inquest_ceph_rules COLD
               USES inquest_domain inquest_wire)
