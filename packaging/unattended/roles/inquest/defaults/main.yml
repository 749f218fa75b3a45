# docs/reference/ansible.md describes these. Each host also needs `inquest_addresses`.
inquest_hosts: "{{ groups.inquest }}"
inquest_witnesses: []
inquest_cluster: prod
inquest_answers: {}
inquest_host_answers: {}
inquest_vm_file: ""
inquest_prune: false
