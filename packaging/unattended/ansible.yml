# Sets up the hosts of the group `inquest`, which have the packages. It can be run again.
# Variables of each host: lan_a, lan_b, bmc_address, bmc_user. All BMCs share bmc_password.
- name: Set up an Inquest cluster
  hosts: inquest
  gather_facts: false
  serial: 1
  vars:
    first: "{{ groups.inquest[0] }}"
    token_file: "/run/{{ inventory_hostname }}.token"
  tasks:
    - name: Take this node's token from the first node
      ansible.builtin.shell:
        cmd: cat {{ token_file }} && rm {{ token_file }}
        removes: "{{ token_file }}"
        executable: /bin/sh
      delegate_to: "{{ first }}"
      register: token
      no_log: true

    - name: Run the setup
      block:
        - name: Write the answers
          ansible.builtin.copy:
            dest: /run/inquest-answers.toml
            mode: "0600"
            content: |
              {% if inventory_hostname == first %}
              cluster = "prod"
              node = "{{ first }}"
              paths = ["lan-a={{ lan_a }}@sw-a", "lan-b={{ lan_b }}@sw-b"]
              invite = {{ groups.inquest[1:] | to_json }}
              token_folder = "/run"
              {% for name in groups.inquest[1:] %}
              address.{{ name }}.lan-a = "{{ hostvars[name].lan_a }}"
              address.{{ name }}.lan-b = "{{ hostvars[name].lan_b }}"
              {% endfor %}
              {% elif token.changed %}
              token = "{{ token.stdout }}"
              {% endif %}
              bmc.address = "{{ bmc_address }}"
              bmc.user = {{ bmc_user | to_json }}
              bmc.password = {{ bmc_password | to_json }}
              forbid_sleep = true
              arm = true
          no_log: true

        - name: Answer the wizard
          ansible.builtin.command: inquest setup --answers /run/inquest-answers.toml
      always:
        - name: Remove the answers
          ansible.builtin.file:
            path: /run/inquest-answers.toml
            state: absent
