#!/bin/bash
# Sets up a cluster and operates it, by the manual of release 0.5. `on NODE COMMAND` stands for ssh.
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
exits_with() {
    local code=0
    "${@:2}" || code=$?
    [[ $code == "$1" ]]
}
vm_is() { [[ $(inspect n1 vm show vm1 --json | field "j['$1']") == "$2" ]]; }
watchdog_is_open() { [[ $(inspect "$1" status --json | field 'j["watchdog"]["open"]') == True ]]; }
edit_settings() {
    on n1 inquest config show | sed "$@" | on n1 tee /tmp/new.toml >/dev/null
    on n1 inquest config diff /tmp/new.toml
    on n1 inquest config push /tmp/new.toml
}
setup() {
    on "$1" install -m 600 /dev/stdin /tmp/answers.toml
    on "$1" inquest setup --answers /tmp/answers.toml
}

# Found the cluster. n2 joins with the wizard, and n3 by hand.
disk=/run/lab/disk
on n1 inquest disk init $disk --cluster prod --yes
setup n1 <<END
cluster = "prod"
node = "n1"
paths = ["lan-a", "lan-b", "san=slot-1"]
fate = {lan-a = "sw-a", lan-b = "sw-b"}
disk.san = "$disk"
watchdog = "none"
invite = ["n2"]
address.n2 = {lan-a = "192.0.2.2", lan-b = "198.51.100.2", san = "slot-2"}
token_folder = "/tmp"
END
token=$(on n1 cat /tmp/n2.token)
setup n2 <<END
token = "$token"
disk.san = "$disk"
watchdog = "none"
END
on n1 inquest invite n3 --address lan-a=192.0.2.3 --address lan-b=198.51.100.3 \
    --address san=slot-3 >token
on n3 inquest join - --device san=$disk <token

# Timings, then the fence device.
edit_settings 's/^condemn_after = "10s"/condemn_after = "12s"/; s/^watchdog = .*/watchdog = "60s"/'
on n1 inquest config show | grep -Fx 'condemn_after = "12s"'
edit_settings -e '/^  san = "slot/a [node.fence]\nlevels = ["strip", "self"]\npanic_delay = "5s"' \
    -e '/^window/a [[fence.device]]\nname = "strip"\nagent = "fence_strip"' \
    -e '/^window/a plugs = {n1 = "n1", n2 = "n2", n3 = "n3"}'

for node in n1 n2 n3; do
    on $node tee -a /etc/inquest/node.toml <<'END'
[watchdog]
device = "watchdog-mux"
client_timeout = "20s"
device_timeout = "5s"
trusted_because = "the lab ends the node"
END
    on $node inquest config check
    on $node systemctl restart inquestd inquest-notifyd
    retry on $node inquest status
done
on n1 inquest fence test n3

# Arm the cluster, with a recovery policy and a first VM.
on n1 virsh define /etc/libvirt/vm1.xml
setup n1 <<'END'
live_migration = false
announce_panics = false
recover_storage = true
migrate_network = true
power_on = false
overcommit_percent = 25
arm = true
guard = ["vm1"]
END
for node in n1 n2 n3; do retry watchdog_is_open $node; done
edit_settings 's/^storage_timeout = .*/storage_timeout = "45s"/'
on n1 inquest config show >settings
grep -Fx 'overcommit_percent = 25' settings
grep -Fx 'on_storage_loss = "recover"' settings
grep -Fx 'on_network_loss = "migrate"' settings
grep -Fx 'storage_timeout = "45s"' settings

# Notifications.
for node in n1 n2 n3; do
    on $node install /dev/stdin /etc/inquest/page <<'END'
#!/bin/sh
echo "$INQUEST_CLUSTER $INQUEST_SENDER $INQUEST_STATE" >>/var/log/pages
END
done
on n1 inquest notify add pager --program /etc/inquest/page
on n1 inquest notify test
on n1 grep -Fx 'prod n1 test' /var/log/pages
on n1 inquest notify add mail --mail admin@example.org --from ha@example.org --smtp smtp://192.0.2.2
on n1 inquest notify add hook --webhook json --url https://192.0.2.2/inquest --token <<<first
on n1 inquest notify secret hook <<<second
[[ $(inspect n1 notify list --json | field 'len(j["targets"])') == 3 ]]
on n1 inquest notify remove mail
on n1 inquest notify remove hook

# The VM's options change from any node.
on n1 inquest vm guard vm1 --priority 10 --group web --nodes n1,n2 --shutdown-timeout 90s
on n1 inquest vm start vm1 --on n1
on n3 inquest vm guard vm1 --on-shutdown stay-off --migration-timeout 7m \
    --on-storage-loss report --on-network-loss default --health /usr/bin/true --health-timeout 2m \
    --after none --after-delay 2s --after-timeout 3m --prefer n1,n2 --failback off \
    --spread front --together back
retry vm_is on_shutdown stay-off
vm_is priority 10

# Keep the options in a file. An omitted key returns to its default.
on n1 inquest vm export >vms.toml
on n1 inquest vm apply - --check <vms.toml
sed -i 's/^priority = .*/priority = 20/; /^on_shutdown/d' vms.toml
exits_with 3 on n1 inquest vm apply - --check <vms.toml
[[ $(on n1 inquest vm apply - --json <vms.toml | field 'j["changed"]') == True ]]
[[ $(on n2 inquest vm apply - --json <vms.toml | field 'j["changed"]') == False ]]
vm_is priority 20
vm_is on_shutdown restart
on n1 inquest vm apply - --keep-unlisted <<<'[vm]'
on n1 inquest vm apply - --prune <<<'[vm]'
[[ $(inspect n1 vm list --json | field 'len(j["vms"])') == 0 ]]
on n1 inquest vm apply - <vms.toml
retry vm_is state running

# Live migration is not set up, so only a restart moves the VM.
exits_with 1 on n1 inquest vm move vm1 n2 --live
vm_is owner n1
on n1 inquest vm move vm1 n2 --restart
vm_is owner n2

# Work on a node.
on n1 inquest maintenance on n2 --restart
vm_is owner n1
on n1 inquest maintenance off n2 --restart # the upgrade step of 0.6
vm_is owner n2
vm_is state running

# Power the cluster down and up.
on n1 inquest cluster stop
vm_is state stopped
on n3 inquest cluster start
vm_is state running

# The daily look.
on n1 inquest health mute not-armed --for 1h
on n1 inquest health unmute not-armed
for report in health 'health codes' 'config keys' status \
    'status --matrix' paths 'explain n2' 'explain vm1' 'vm list' capacity 'fence status' doctor \
    'events --since 1h' 'history n2' 'incident list' report why-rebooted; do
    read -ra words <<<"$report"
    inspect n3 "${words[@]}"
    inspect n3 "${words[@]}" --json
done
retry on n3 inquest check --timeout 20
[[ $(on n3 inquest check --json | field 'j["performance"]["vms_running"] == 1') == True ]]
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

# Plan the takeover of a Pacemaker cluster.
on n1 tee /tmp/corosync.conf <<'END'
totem {
    cluster_name: old
}
nodelist {
    node {
        name: n1
        nodeid: 1
        ring0_addr: 192.0.2.1
    }
}
END
on n1 tee /tmp/cib.xml <<'END'
<cib><configuration>
  <nodes><node id="1" uname="n1"/></nodes>
  <resources><primitive id="vm1" class="ocf" provider="heartbeat" type="VirtualDomain">
    <instance_attributes id="vm1-options">
      <nvpair id="vm1-config" name="config" value="/etc/libvirt/vm1.xml"/>
    </instance_attributes>
  </primitive></resources>
</configuration></cib>
END
inspect n1 import pacemaker --cib /tmp/cib.xml --corosync /tmp/corosync.conf --output /tmp/plan
on n1 grep -F '[vm.vm1]' /tmp/plan/vms.toml
on n1 grep -Fx 'cluster = "prod"' /tmp/plan/cluster.toml

# Retire the VM and a node.
on n1 inquest vm export --with-state | sed 's/"started"/"stopped"/' >vms.toml
on n1 inquest vm apply - <vms.toml
vm_is state stopped
on n1 inquest vm unguard vm1 --keep-on n2
on n1 inquest disarm
on n3 inquest leave
on n3 inquest reset-node --yes
[[ $(inspect n1 status --json | field '*(peer["name"] for peer in j["peers"])') == n2 ]]
