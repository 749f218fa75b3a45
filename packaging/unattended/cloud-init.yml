#cloud-config
# A node that joins at its first boot. Its image has the packages, or their apt repository.
# Keep this file secret until the node has joined. Its token then opens nothing.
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
