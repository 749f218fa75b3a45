# The wizard ignores `ceph` on a host that has no Ceph configuration.
inquest_all_answers: >-
  {{ {'ceph': true, 'arm': true} | combine(inquest_answers, inquest_host_answers, recursive=true) }}
inquest_answers_digest: "{{ inquest_all_answers | to_json(sort_keys=true) | hash('sha256') }}"
inquest_record_file: /var/lib/inquest/ansible.digest
inquest_token_file: /run/{{ inquest_name }}.token

inquest_has_all_hosts: "{{ inquest_hosts | difference(ansible_play_batch) | length == 0 }}"
inquest_members: >-
  {{ ansible_play_batch | map('extract', hostvars) | selectattr('inquest_before.member')
     | map(attribute='inventory_hostname') | list }}
inquest_inviter: "{{ (inquest_members + inquest_hosts) | reject('in', inquest_witnesses) | first }}"
inquest_newcomers: "{{ ansible_play_batch | reject('in', inquest_members + [inquest_inviter]) | list }}"

inquest_apply: inquest --json vm apply - {{ '--prune' if inquest_prune | bool else '--keep-unlisted' }}
inquest_vm_text: "{{ lookup('ansible.builtin.file', inquest_vm_file) | string }}"
