# `vm apply` exits with 3 while differences remain.
- name: Check the VM file on every node
  ansible.builtin.command:
    cmd: "{{ inquest_apply }} --check"
    stdin: "{{ inquest_vm_text }}"
  register: inquest_vm_check
  check_mode: false
  changed_when: ansible_check_mode and inquest_vm_check.rc == 3
  failed_when: inquest_vm_check.rc not in [0, 3]
  # A node opens its watchdog a moment after the cluster is armed.
  until: inquest_vm_check.rc in [0, 3] or not inquest_needs_setup
  retries: 5
  delay: 2

- name: Show the differences
  ansible.builtin.debug:
    msg: "{{ plan.diff.splitlines() + plan.pending | map(attribute='why') | list + inquest_vm_check.stderr_lines }}"
  vars:
    plan: "{{ inquest_vm_check.stdout | from_json }}"
  when: inquest_vm_check.rc == 3 or plan.unlisted | length > 0

- name: Change the VMs
  when: inquest_vm_check.rc == 3 and not ansible_check_mode
  block:
    - name: Apply the VM file
      ansible.builtin.command:
        cmd: "{{ inquest_apply }}"
        stdin: "{{ inquest_vm_text }}"
      throttle: 1
      register: inquest_vm_first
      changed_when: (inquest_vm_first.stdout | default('{}', true) | from_json).changed | default(false)
      failed_when: inquest_vm_first.rc not in [0, 3]

    - name: Verify that the VMs match the file
      ansible.builtin.command:
        cmd: "{{ inquest_apply }} --check"
        stdin: "{{ inquest_vm_text }}"
      when: inquest_vm_first.rc == 3
      changed_when: false
