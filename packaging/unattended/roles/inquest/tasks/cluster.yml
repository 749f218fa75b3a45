- name: Create the cluster, or invite to it
  ansible.builtin.import_tasks: wizard.yml
  when: inquest_needs_setup and inventory_hostname == inquest_inviter

- name: Collect this node's token
  ansible.builtin.shell:
    cmd: cat {{ inquest_token_file | quote }} && rm {{ inquest_token_file | quote }}
    removes: "{{ inquest_token_file }}"
    executable: /bin/sh
  delegate_to: "{{ inquest_inviter }}"
  when: inventory_hostname in inquest_newcomers
  register: inquest_token
  no_log: true

# The last wizard arms the cluster, and that of a witness cannot.
- name: Set up the witnesses
  ansible.builtin.import_tasks: wizard.yml
  when: inquest_needs_setup and inventory_hostname in inquest_witnesses

- name: Set up the other nodes
  ansible.builtin.import_tasks: wizard.yml
  when: inquest_needs_setup and inventory_hostname not in inquest_witnesses + [inquest_inviter]

- name: Find out whether the wizards have changed the settings
  ansible.builtin.script: state.sh {{ inquest_record_file }}
  register: inquest_after
  changed_when: (inquest_after.stdout | from_json).digest != inquest_before.digest

- name: Record the answers and the settings
  ansible.builtin.copy:
    dest: "{{ inquest_record_file }}"
    content: "{{ ((inquest_after.stdout | from_json).digest ~ inquest_answers_digest) | hash('sha256') }}"
    mode: "0600"
  no_log: true
