- name: Run inquest setup
  ansible.builtin.shell:
    cmd: |
      set -e
      answers=$(mktemp /run/inquest-answers.XXXXXX)
      trap 'rm -f "$answers"' EXIT
      trap 'exit 1' HUP INT TERM
      cat >"$answers"
      inquest setup --answers "$answers"
    stdin: "{{ lookup('ansible.builtin.template', 'answers.toml.j2') }}"
    executable: /bin/sh
  throttle: 1
  register: inquest_wizard
  # For a member, cluster.yml compares the settings afterwards.
  changed_when: not inquest_before.member and inquest_wizard.rc == 0
  failed_when: false
  # A node that has just got its Ceph key needs a while before the cluster can be armed.
  until: "'the cluster is not armed' not in inquest_wizard.stderr | default('')"
  retries: 5
  delay: 10
  no_log: true

# no_log hides the wizard's messages too, although they quote no secret.
- name: Report why inquest setup failed
  ansible.builtin.fail:
    msg: "{{ (inquest_wizard.stdout_lines | default([]))[-8:] + inquest_wizard.stderr_lines | default([]) }}"
  when: inquest_wizard.rc | default(1) != 0
