#!/bin/bash
# Sets up a cluster and operates it, by the manual of release 0.3. `on NODE COMMAND` stands for ssh.
set -euo pipefail

# These commands exit with 3 for a warning.
inspect() { on "$1" inquest "${@:2}" || [[ $? == 3 ]]; }
field() { python3 -ISc "import json, sys; j = json.load(sys.stdin); print($1)"; }
retry() {
    for _ in {1..120}; do
        if "$@"; then return; fi
        sleep 0.5
    done
    return 1
}
vm_is() { [[ $(inspect n1 vm show vm1 --json | field "j['$1']") == "$2" ]]; }
watchdog_is_open() { [[ $(inspect "$1" status --json | field 'j["watchdog"]["open"]') == True ]]; }
edit_settings() {
    on n1 inquest config show | sed "$@" | on n1 tee /tmp/new.toml >/dev/null
    on n1 inquest config diff /tmp/new.toml
    on n1 inquest config push /tmp/new.toml
}

# Found the cluster.
disk=/run/lab/disk
on n1 inquest disk init $disk --cluster prod --yes
on n1 inquest init --cluster prod --node n1 --device san=$disk \
    --address lan-a=192.0.2.1@sw-a --address lan-b=198.51.100.1@sw-b --address san=slot-1@san
for i in 2 3; do
    on n1 inquest invite n$i --address lan-a=192.0.2.$i --address lan-b=198.51.100.$i \
        --address san=slot-$i >token
    on n$i inquest join - --device san=$disk <token
done

# Timings, then the fence device.
edit_settings 's/^condemn_after = "10s"/condemn_after = "12s"/; s/^watchdog = .*/watchdog = "60s"/'
on n1 inquest config show | grep -Fx 'condemn_after = "12s"'
edit_settings -e '/^  san = "slot/a [node.fence]\nlevels = ["strip", "self"]' \
    -e '/^window/a [[fence.device]]\nname = "strip"\nagent = "fence_strip"' \
    -e '/^window/a plugs = {n1 = "n1", n2 = "n2", n3 = "n3"}'

for node in n1 n2 n3; do
    on $node sed -i 's/^interface.lan-b = .*/interface.lan-b = "eth1"/' /etc/inquest/node.toml
    on $node grep -Fx 'interface.lan-b = "eth1"' /etc/inquest/node.toml
    on $node tee -a /etc/inquest/node.toml <<'END'
[watchdog]
device = "watchdog-mux"
client_timeout = "20s"
device_timeout = "5s"
trusted_because = "the lab ends the node"
END
    on $node inquest config check
    on $node systemctl restart inquestd
    retry on $node inquest status
done
on n1 inquest fence test n3
on n1 inquest arm --force
for node in n1 n2 n3; do retry watchdog_is_open $node; done

# Guard a VM.
on n1 virsh define /etc/libvirt/vm1.xml
on n1 inquest vm guard vm1 --priority 10 --group web --nodes n1,n2 --shutdown-timeout 90s
on n1 inquest vm start vm1
on n1 inquest vm move vm1 n2
vm_is owner n2

# Work on a node.
on n1 inquest maintenance on n2
vm_is owner n1
on n1 inquest maintenance off n2
vm_is owner n2
vm_is state running

# The daily look.
for report in status 'status --matrix' paths 'explain n2' 'explain vm1' 'vm list' capacity \
    'fence status' doctor 'events --since 1h' 'history n2' 'incident list' report why-rebooted; do
    read -ra words <<<"$report"
    inspect n3 "${words[@]}"
    inspect n3 "${words[@]}" --json
done
on n1 inquest ledger backup /tmp/cluster.backup
on n1 inquest rekey
on n1 env -C /tmp inquest bundle

# Give a node another address.
on n3 ip address add 198.51.100.33/26 dev eth1
on n1 inquest readdress n3 lan-b=198.51.100.33

# A spare machine with both cards in one subnet is invited, and never comes.
on n1 inquest invite spare --address lan-a=192.0.2.9 --address lan-b=192.0.2.10 --no-vote \
    --force >token
on n1 inquest remove spare

# Retire the VM and a node.
on n1 inquest vm stop vm1
vm_is state stopped
on n1 inquest vm unguard vm1
on n1 inquest disarm
on n3 inquest leave
on n3 inquest reset-node --yes
[[ $(inspect n1 status --json | field '*(peer["name"] for peer in j["peers"])') == n2 ]]
