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
  changed_when: not inquest_before.member
  failed_when: false
  no_log: true

# no_log hides the wizard's messages too, although they quote no secret.
- name: Report why inquest setup failed
  ansible.builtin.fail:
    msg: "{{ (inquest_wizard.stdout_lines | default([]))[-8:] + inquest_wizard.stderr_lines | default([]) }}"
  when: inquest_wizard.rc | default(1) != 0
