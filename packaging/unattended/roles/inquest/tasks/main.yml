- name: Read the node's state
  ansible.builtin.script: state.sh {{ inquest_record_file }}
  register: inquest_state
  check_mode: false
  changed_when: false

- name: Share it with the other hosts
  ansible.builtin.set_fact:
    inquest_before: "{{ inquest_state.stdout | from_json }}"
    inquest_name: "{{ inquest_node | default(inventory_hostname_short | lower) }}"
    inquest_own_addresses: "{{ inquest_addresses }}"

- name: Make sure that no second cluster is created
  ansible.builtin.assert:
    that: >-
      inquest_newcomers | length == 0 and inquest_before.member
      or inquest_inviter in inquest_members
      or inquest_members | length == 0 and inquest_has_all_hosts
    fail_msg: No host of this run can invite the new ones. Run on all hosts, or include a member.
    quiet: true

- name: Compare the answers and the settings with those of the last run
  ansible.builtin.set_fact:
    inquest_needs_setup: >-
      {{ inquest_newcomers | length > 0 or not inquest_before.member
         or inquest_before.record != (inquest_before.digest ~ inquest_answers_digest) | hash('sha256') }}
  changed_when: ansible_check_mode and inquest_needs_setup

- name: Set up the cluster
  ansible.builtin.include_tasks: cluster.yml
  when:
    - not ansible_check_mode
    - ansible_play_batch | map('extract', hostvars, 'inquest_needs_setup') is any

- name: Guard the VMs
  ansible.builtin.include_tasks: vms.yml
  when:
    - inquest_vm_file | length > 0
    - inventory_hostname not in inquest_witnesses
    - not ansible_check_mode or (inquest_before.member and inquest_newcomers | length == 0)
