#cloud-config
# A node that joins at its first boot. Its image has the packages, or their apt repository.
# The token holds the cluster's keys. Keep this file secret while `inquest health` says so.
packages: [inquest, inquest-guardd]
write_files:
  - path: /run/inquest-answers.toml
    permissions: "0600"
    content: |
      token = "TOKEN"
      # live_migration = true    # on libvirt; see docs/reference/placement.md for its firewall rule
runcmd:
  - inquest setup --answers /run/inquest-answers.toml
  - rm /run/inquest-answers.toml
