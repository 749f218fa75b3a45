# Sets up the hosts of the group `inquest`, which have the packages. See docs/reference/ansible.md.
# Variables of each host: lan_a, lan_b, bmc_address, bmc_user. All BMCs share bmc_password.
- name: Set up an Inquest cluster
  hosts: inquest
  gather_facts: false
  any_errors_fatal: true
  roles: [inquest]
  vars:
    inquest_addresses:
      lan-a: "{{ lan_a }}"
      lan-b: "{{ lan_b }}"
    inquest_answers:
      # If both cards share a switch, replace `fate` by `one_switch: true`.
      fate: {lan-a: sw-a, lan-b: sw-b}
      bmc:
        address: "{{ bmc_address }}"
        user: "{{ bmc_user }}"
        password: "{{ bmc_password }}"
