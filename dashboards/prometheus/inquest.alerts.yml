# What a person should know of, and when.
#
# severity: page    somebody gets up: guests stand still, or the next thing to happen is a person's
# severity: ticket  it waits for the morning: the cluster has lost a reserve, and goes on
#
# One fault is one alert: what a bigger one explains is left out with `unless`, and what many see
# is told once. Each has a section of its own in docs/reference/alerts.md, which `runbook_url` names from the
# root of the documentation.
#
# Counters of rare events begin with the first one, at 1, and increase() sees nothing of that: so
# what was not there an hour ago counts as well (`x > 0 unless x offset 1h`).

groups:
  - name: inquest-nodes
    rules:
      - alert: InquestNoQuorum
        expr: |
          max by (cluster) (
            inquest_quorate * on (instance) group_left (cluster) inquest_node_info) == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.cluster }}: no majority of the voters hear each other"
          description: >-
            Nothing can be agreed on, no lost node is fenced, and guarded VMs end where a lease runs
            out. Either more than half of the voters are off, or the network between them is: `inquest
            status --matrix` on any node shows which. Bring one voter or one path back first.
          runbook_url: docs/reference/alerts.md#inquestnoquorum

      - alert: InquestNodeHeld
        expr: cluster_node:inquest_peer_verdict:max{verdict="held"} == 1
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.node }} is lost, and nothing will switch it off before you say so"
          description: >-
            Others are missed with it, or were fenced lately, so the fault is seldom its own: look at
            what they share (switch, power, rack) first. Its VMs start nowhere until then. If the node
            itself is to blame: `inquest release {{ $labels.node }}`.
          runbook_url: docs/reference/alerts.md#inquestnodeheld

      - alert: InquestNodeHung
        expr: |
          cluster_node:inquest_peer_verdict:max{verdict="hung"} == 1
          unless on (cluster, node) cluster_node:inquest_peer_verdict:max{verdict="held"} == 1
          unless on (cluster, node) cluster_node:inquest_maintenance:max
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.node }} has power, and its software stands still"
          description: >-
            Its card for RDMA answers, its kernel or inquestd does not, and nothing has proven it off
            yet: its VMs start nowhere. The node is at fault, not the network. `inquest events` has its
            last log lines; `inquest explain {{ $labels.node }}` says what the cluster waits for.
          runbook_url: docs/reference/alerts.md#inquestnodehung

      - alert: InquestNodeLost
        expr: |
          cluster_node:inquest_peer_verdict:max{verdict="lost"} == 1
          unless on (cluster, node) cluster_node:inquest_peer_verdict:max{verdict=~"held|hung"} == 1
          unless on (cluster, node) (
            inquest_isolated * on (instance) group_left (cluster, node) inquest_node_info == 1)
          unless on (cluster, node) cluster_node:inquest_maintenance:max
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.node }} is lost, and not fenced"
          description: >-
            All others testify that it is silent on every path, so the fault is on its side: power,
            kernel, or all of its links. In an armed cluster its VMs wait for a proof that it is off:
            `inquest explain {{ $labels.node }}` says for which. If you have seen that the machine is
            off: `inquest confirm-off {{ $labels.node }}`.
          runbook_url: docs/reference/alerts.md#inquestnodelost

      - alert: InquestNodeIsolated
        expr: |
          max by (cluster, node) (
            inquest_isolated * on (instance) group_left (cluster, node) inquest_node_info) == 1
          unless on (cluster)
            max by (cluster) (
              inquest_quorate * on (instance) group_left (cluster) inquest_node_info) == 0
          unless on (cluster, node) cluster_node:inquest_maintenance:max
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.node }} lives, and hears none of the others"
          description: >-
            The others hear each other, so the fault is on its side: its cards, its cables, or the
            ports that they are plugged into. Its guarded VMs end when its lease has run out, and start
            elsewhere. `inquest paths` on {{ $labels.node }} names the broken half of each path.
          runbook_url: docs/reference/alerts.md#inquestnodeisolated

      - alert: InquestNodeSuspect
        expr: |
          cluster_node:inquest_peer_verdict:max{verdict="suspect"} == 1
          unless on (cluster, node)
            cluster_node:inquest_peer_verdict:max{verdict=~"lost|hung|held|fenced"} == 1
          unless on (cluster, node) cluster_node:inquest_maintenance:max
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.node }} is silent, and no majority confirms it"
          description: >-
            The cluster cannot call it lost, so its VMs start nowhere. Look at the node, and at those
            who do not testify: `inquest explain {{ $labels.node }}` names them and why (a link of their
            own is down, or they stall).
          runbook_url: docs/reference/alerts.md#inquestnodesuspect

      - alert: InquestNodePartitioned
        expr: |
          cluster_node:inquest_peer_verdict:max{verdict="partitioned"} == 1
          unless on (cluster, node) cluster_node:inquest_missed:max
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "Some nodes hear {{ $labels.node }}, others do not on any path"
          description: >-
            The network between them is cut, not the node: it is never fenced for this, and its VMs run
            on. What they say to each other does not arrive. `inquest status --matrix` names the cut
            directions; look at the switches and trunks there.
          runbook_url: docs/reference/alerts.md#inquestnodepartitioned

      - alert: InquestNodeFenced
        expr: |
          cluster_node:inquest_peer_verdict:max{verdict="fenced"} == 1
          unless on (cluster, node) cluster_node:inquest_peer_verdict:max{verdict=~"held|hung"} == 1
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.node }} was lost, and is proven off"
          description: >-
            Its guarded VMs start on the others by themselves; VMs that could not are an alert of their
            own. Until it is back the cluster has one reserve less. Find out why it was lost (`inquest
            explain {{ $labels.node }}`), then switch it on: it joins by itself.
          runbook_url: docs/reference/alerts.md#inquestnodefenced

      - alert: InquestNodeGone
        expr: |
          cluster_node:inquest_peer_verdict:max{verdict="left"} == 1
          unless on (cluster, node) cluster_node:inquest_maintenance:max
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.node }} said goodbye an hour ago, and did not come back"
          description: >-
            Somebody has shut it down or stopped its inquestd; no fault is known. Start it, or say that
            you work on it: `inquest maintenance on {{ $labels.node }}`.
          runbook_url: docs/reference/alerts.md#inquestnodegone

      - alert: InquestNodeDegraded
        expr: |
          cluster_node:inquest_peer_verdict:max{verdict="degraded"} == 1
          unless on (cluster, node) cluster_node:inquest_peer_verdict:max{
            verdict=~"partitioned|suspect|lost|hung|held"} == 1
          unless on (cluster, node)
            inquest_state_disk{state!="ok"} * on (instance) group_left (cluster) inquest_node_info
          unless on (cluster, node) cluster_node_path:inquest_path_up:both == 0
          unless on (cluster, node) cluster_node_peer_path:inquest_path_up:present == 0
          unless on (cluster, node) label_replace(
            min by (cluster, peer) (cluster_node_peer_path:inquest_path_up:present) == 0,
            "node", "$1", "peer", "(.+)")
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.node }} is heard on every path, and is not well"
          description: >-
            The network is not to blame. The disks of its guests do not answer, its inquestd dies again
            and again, or a device said that it is off while it runs: `inquest explain
            {{ $labels.node }}` has the reason.
          runbook_url: docs/reference/alerts.md#inquestnodedegraded

      - alert: InquestWouldHaveFailedOver
        expr: |
          max by (cluster, peer) ((
              increase(inquest_would_have_failed_over_total[1h]) > 0
              or inquest_would_have_failed_over_total > 0
                unless inquest_would_have_failed_over_total offset 1h)
            * on (instance) group_left (cluster) inquest_node_info)
        labels: {severity: ticket}
        annotations:
          summary: "An armed cluster would have condemned {{ $labels.peer }} within the last hour"
          description: >-
            This one only observes, so nothing was done. If {{ $labels.peer }} was really down, all is
            as it should be. If it was well, find out what silenced it before you arm: `inquest events
            --since 1h`.
          runbook_url: docs/reference/alerts.md#inquestwouldhavefailedover

      - alert: InquestVerdictMarginNarrow
        expr: |
          max by (cluster, peer) (
            sum_over_time((
              inquest_verdict_margin_seconds
                < bool 0.25 * instance_peer:inquest_verdict_margin_seconds:median1d)[1h:1m])
            * on (instance) group_left (cluster) inquest_node_info) >= 5
          unless on (cluster, peer) label_replace(
            max_over_time(cluster_node:inquest_missed:max[1h]), "peer", "$1", "node", "(.+)")
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.peer }} is nearly silent on all paths, again and again"
          description: >-
            In {{ $value }} minutes of the last hour less than a quarter of the usual time was left before
            it would have been missed. All paths pause together, so look for what they share: processor
            time on {{ $labels.peer }} (alert InquestSchedulingGaps), one card, one switch. If that cannot
            be changed, take longer timings.
          runbook_url: docs/reference/alerts.md#inquestverdictmarginnarrow

      - alert: InquestNoCoordinator
        expr: |
          (
            sum by (cluster) (
              (inquest_coordinator and on (instance) inquest_ledger_term)
                * on (instance) group_left (cluster) inquest_node_info) == 0
          ) and on (cluster) (
            max by (cluster) (
              inquest_quorate * on (instance) group_left (cluster) inquest_node_info) == 1
          ) unless on (cluster) (
            up{job="inquest"} * on (instance) group_left (cluster) instance:inquest_node_info:last == 0)
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.cluster }}: quorate, but without a coordinator"
          description: >-
            Elections fail, so no lost node would be fenced. The voters hear each other's beats, but not
            what they agree over (`inquest doctor` on each voter), or their disks are too slow or full to
            vote (`inquest status`).
          runbook_url: docs/reference/alerts.md#inquestnocoordinator

      - alert: InquestConfigDiffers
        expr: |
          count by (cluster) (count by (cluster, hash) (
            inquest_config_info * on (instance) group_left (cluster) inquest_node_info)) > 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.cluster }}: members follow {{ $value }} different configurations"
          description: >-
            Some node has not followed the last change, and waits by other timings than the rest.
            `inquest status` says who differs; `inquest doctor` there says why.
          runbook_url: docs/reference/alerts.md#inquestconfigdiffers

      - alert: InquestVersionsDiffer
        expr: |
          count by (cluster) (count by (cluster, version) (
            inquest_build_info * on (instance) group_left (cluster) inquest_node_info)) > 1
        for: 12h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.cluster }}: {{ $value }} versions of inquestd for half a day"
          description: >-
            An upgrade was begun and not ended. Install one version on all nodes, one after the other.
          runbook_url: docs/reference/alerts.md#inquestversionsdiffer

      - alert: InquestNotArmed
        expr: |
          max by (cluster) (
            inquest_armed * on (instance) group_left (cluster) inquest_node_info) == 0
          and on (cluster) max by (cluster) (
            max_over_time(inquest_armed[1w])
              * on (instance) group_left (cluster) inquest_node_info) == 1
        for: 4h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.cluster }} was armed, and only observes for hours now"
          description: >-
            Somebody has disarmed it and may have forgotten: no lost node is fenced, and no VM starts
            again. `inquest arm` says what stands in the way, if anything.
          runbook_url: docs/reference/alerts.md#inquestnotarmed

      - alert: InquestMaintenanceForgotten
        expr: cluster_node:inquest_maintenance:max
        for: 1d
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.node }} is in maintenance since yesterday"
          description: >-
            It runs no guarded VMs, and its alerts are silent. If the work is done: `inquest maintenance
            off {{ $labels.node }}`.
          runbook_url: docs/reference/alerts.md#inquestmaintenanceforgotten

  - name: inquest-paths
    rules:
      - alert: InquestPathDead
        expr: cluster_path:inquest_path_up:max == 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.path }} is down on all nodes"
          description: >-
            What all nodes share on this path is at fault: its switch, or for a path of kind disk the
            storage. Nobody is missed, because other paths live; the next one that dies may take the
            cluster. `inquest paths` says what {{ $labels.path }} goes over.
          runbook_url: docs/reference/alerts.md#inquestpathdead

      - alert: InquestOwnLinkDown
        expr: |
          min by (cluster, node, path, kind) (
            (inquest_path_local_up
                and on (instance, path) inquest_path_up
                and on (instance) inquest_quorate == 1)
              * on (instance) group_left (cluster, node) inquest_node_info) == 0
          unless on (cluster, path) cluster_path:inquest_path_up:max == 0
          unless on (cluster, node) cluster_node:inquest_missed:max
          unless on (cluster, node) cluster_node:inquest_maintenance:max
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.node }}: its own half of {{ $labels.path }} is down"
          description: >-
            The other nodes hear each other on this path. At fault is this node's cable, card, address,
            or the port of the switch that it is plugged into: `inquest paths` on {{ $labels.node }} names
            it.
          runbook_url: docs/reference/alerts.md#inquestownlinkdown

      - alert: InquestNodeOffPath
        expr: |
          cluster_node_path:inquest_path_up:both == 0
          unless on (cluster, path) cluster_path:inquest_path_up:max == 0
          unless on (cluster, node, path) (
            inquest_path_local_up * on (instance) group_left (cluster, node) inquest_node_info == 0)
          unless on (cluster, node) cluster_node:inquest_maintenance:max
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.node }} is cut off on {{ $labels.path }}, though its link is up"
          description: >-
            On this path it hears nobody, or nobody hears it, while the others hear each other. Its own
            half looks good, so look at the port of the switch (VLAN, blocked by spanning tree), at a
            firewall on {{ $labels.node }}, and at the far end of its cable.
          runbook_url: docs/reference/alerts.md#inquestnodeoffpath

      - alert: InquestPathCut
        expr: |
          count by (cluster, path, kind) (
            cluster_node_peer_path:inquest_path_up:present == 0
            unless on (cluster, node, path) cluster_node_path:inquest_path_up:both == 0
            unless on (cluster, peer, path) label_replace(
              cluster_node_path:inquest_path_up:both == 0, "peer", "$1", "node", "(.+)"))
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.path }} is cut between some nodes, in {{ $value }} directions"
          description: >-
            Each of them is heard by others, so the network between them is at fault: a trunk between two
            switches, a filter, or a table of addresses. `inquest status --matrix` names the directions.
          runbook_url: docs/reference/alerts.md#inquestpathcut

      # A dead peer is silent on every path. This rule and the next leave it out until its silence
      # has left their window.
      - alert: InquestPathFlapping
        expr: |
          max by (cluster, path) ((
            increase(inquest_path_flaps_total[15m])
            unless on (instance, peer) max_over_time(inquest_peer_verdict{
              verdict=~"suspect|lost|hung|held|fenced|left|unknown"}[16m]) == 1)
              * on (instance) group_left (cluster) inquest_node_info) > 3
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.path }} goes up and down: {{ $value | printf \"%.0f\" }} times in 15 min"
          description: >-
            `inquest paths` shows between whom. Everybody: the switch. One node: its cable, its card, or
            a bond that changes over again and again.
          runbook_url: docs/reference/alerts.md#inquestpathflapping

      - alert: InquestPathLoss
        expr: |
          max by (cluster, path) ((
            avg_over_time(inquest_path_loss_ratio[10m])
            unless on (instance, peer) max_over_time(inquest_peer_verdict{
              verdict=~"suspect|lost|hung|held|fenced|left|unknown"}[16m]) == 1)
              * on (instance) group_left (cluster) inquest_node_info) > 0.02
          unless on (cluster, path) cluster_path:inquest_path_up:max == 0
          unless on (cluster, path) cluster_node_path:inquest_path_up:both == 0
          unless on (cluster, path) cluster_node_peer_path:inquest_path_up:present == 0
          unless on (cluster) cluster_node:inquest_missed:max
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.path }} loses {{ $value | humanizePercentage }} of the beats somewhere"
          description: >-
            Loss has a direction: the dashboard `paths` shows who hears whom badly. If all hear one node
            badly, it is that node's sending side; if one hears all badly, its receiving side. Usually a
            cable or a transceiver.
          runbook_url: docs/reference/alerts.md#inquestpathloss

      - alert: InquestPathDegrading
        expr: |
          count by (cluster, path, cause) (
            inquest_path_warning * on (instance) group_left (cluster) inquest_node_info == 1)
        for: 3m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.path }} is getting worse ({{ $labels.cause }}), seen by {{ $value }} node(s)"
          description: >-
            The path loses heartbeats or full-size frames, or a port below it counts errors or has slowed down. Run
            `inquest paths` on a node whose inquest_path_warning is 1; it names the port or the peer.
          runbook_url: docs/reference/alerts.md#inquestpathdegrading

      - alert: InquestPathsShareFate
        expr: |
          max by (cluster, paths) ((
            inquest_lost_together_total >= 3
            unless inquest_lost_together_total == inquest_lost_together_total offset 1w)
              * on (instance) group_left (cluster) inquest_node_info)
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.paths }} were lost together {{ $value }} times"
          description: >-
            They are meant to be independent and share something: a switch, a card, a power supply. One
            fault there takes both. `inquest doctor` knows what they go over; lay one of them elsewhere, or
            give both the same `fate` if you know and accept it.
          runbook_url: docs/reference/alerts.md#inquestpathssharefate

      - alert: InquestBusLinkDown
        expr: |
          count by (cluster, path) ((
            inquest_bus_link_up == 0 and on (instance, peer, path) inquest_path_up == 1)
              * on (instance) group_left (cluster) inquest_node_info)
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.path }}: beats arrive, and what the members agree over does not"
          description: >-
            They have ports of their own: a firewall lets one through and not the other, or the path takes
            only short frames (MTU). `inquest doctor` says which.
          runbook_url: docs/reference/alerts.md#inquestbuslinkdown

      - alert: InquestBondLegDown
        expr: |
          count by (cluster, leg) (
            inquest_bond_leg_up * on (instance) group_left (cluster, node) inquest_node_info == 0)
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "Bonds have lost their leg {{ $labels.leg }} on {{ $value }} node(s)"
          description: >-
            The bonds go on over the other leg; the next fault takes their path. One node: its cable, card
            or port. Several at the same time: the switch that these legs are plugged into. `inquest paths`
            names leg and reason.
          runbook_url: docs/reference/alerts.md#inquestbondlegdown

      - alert: InquestLinkErrors
        expr: |
          sum by (cluster, node, link) (
            rate(inquest_link_errors_total[15m])
              * on (instance) group_left (cluster, node) inquest_node_info) > 0.1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.node }}: damaged frames on {{ $labels.link }}"
          description: >-
            {{ $value | printf "%.1f" }} a second. Errors on receipt are the cable, the transceiver or the
            port of the switch, seldom the card.
          runbook_url: docs/reference/alerts.md#inquestlinkerrors

      - alert: InquestHcaPortDown
        expr: |
          count by (cluster, device, port) ((
            inquest_hca_port_up == 0
            and on (instance, device, port) max_over_time(inquest_hca_port_up[1w]) == 1)
              * on (instance) group_left (cluster) inquest_node_info)
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "Port {{ $labels.port }} of {{ $labels.device }} is down on {{ $value }} node(s)"
          description: >-
            It was up within the last week. One node: its cable or card. Several: the InfiniBand switch, or
            no subnet manager runs any more (`ibstat` says INIT).
          runbook_url: docs/reference/alerts.md#inquesthcaportdown

      - alert: InquestHcaPortErrors
        expr: |
          sum by (cluster, node, device, port) (
            rate(inquest_hca_port_errors_total[15m])
              * on (instance) group_left (cluster, node) inquest_node_info) > 0.1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.node }}: port {{ $labels.port }} of {{ $labels.device }} counts errors"
          description: >-
            {{ $value | printf "%.1f" }} a second. `perfquery` names the kind; symbol errors are the cable
            or its plug.
          runbook_url: docs/reference/alerts.md#inquesthcaporterrors

  - name: inquest-fencing
    rules:
      - alert: InquestNodeUnfenceable
        expr: |
          max by (cluster, node) (
            inquest_node_fenceable{state="unfenceable"}
              * on (instance) group_left (cluster) inquest_node_info) == 1
          unless on (cluster, node) cluster_node:inquest_missed:max
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.node }} could not be switched off"
          description: >-
            If it is lost now, its VMs stay down until a person comes. None of its fence devices answers as
            it should to anybody: `inquest fence status` has the reason of each. Usually the BMC, its
            network, or a changed password.
          runbook_url: docs/reference/alerts.md#inquestnodeunfenceable

      - alert: InquestFirstFenceLevelFails
        expr: |
          max by (cluster, node) (
            inquest_node_fenceable{state="later-level"}
              * on (instance) group_left (cluster) inquest_node_info) == 1
          unless on (cluster, node) cluster_node:inquest_missed:max
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.node }} could be switched off only by a later level"
          description: >-
            The device that would be asked first fails, so a failover takes longer and has one reserve
            less. `inquest fence status` says which device and why.
          runbook_url: docs/reference/alerts.md#inquestfirstfencelevelfails

      - alert: InquestFenceabilityUnknown
        expr: |
          max by (cluster, node) (
            inquest_node_fenceable{state="unknown"}
              * on (instance) group_left (cluster) inquest_node_info) == 1
          unless on (cluster, node) cluster_node:inquest_missed:max
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "The fence devices of {{ $labels.node }} have not been checked"
          description: >-
            The members that may ask its devices do not: inquest-fenced does not run there. `inquest
            doctor` on each of them, `systemctl status inquest-fenced`.
          runbook_url: docs/reference/alerts.md#inquestfenceabilityunknown

      - alert: InquestFenceDeviceSlow
        expr: |
          max by (cluster, node, device) (
            inquest_fence_slow * on (instance) group_left (cluster) inquest_node_info) == 1
        for: 45m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.device }} may be too slow to power {{ $labels.node }} off in time"
          description: >-
            A power-off would take over three quarters of its timeout. `inquest fence status` has the
            estimate. Store the BMC's cipher suite with `inquest setup`, or raise the device's timeout.
          runbook_url: docs/reference/alerts.md#inquestfencedeviceslow

      - alert: InquestFenceDeviceFailed
        expr: |
          max by (cluster, node, device) ((
              increase(inquest_fence_attempts_total{result="failed"}[1h]) > 0
              or inquest_fence_attempts_total{result="failed"} > 0
                unless inquest_fence_attempts_total{result="failed"} offset 1h)
            * on (instance) group_left (cluster) inquest_node_info)
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.device }} was needed to switch {{ $labels.node }} off, and failed"
          description: >-
            Another level may have done it, later. `inquest events --since 1h` has the device's answer;
            `inquest fence test {{ $labels.node }}` tries everything but the last step.
          runbook_url: docs/reference/alerts.md#inquestfencedevicefailed

      - alert: InquestFencingSlow
        expr: |
          max by (cluster, node) ((
              increase(inquest_fence_duration_seconds_sum[1d])
                / (increase(inquest_fence_duration_seconds_count[1d]) > 0)
              or inquest_fence_duration_seconds_sum / (inquest_fence_duration_seconds_count > 0)
                unless inquest_fence_duration_seconds_count offset 1d)
            * on (instance) group_left (cluster) inquest_node_info) > 60
        labels: {severity: ticket}
        annotations:
          summary: "It took {{ $value | humanizeDuration }} to switch {{ $labels.node }} off"
          description: >-
            From the first order until it was seen off; its VMs were down for as long. A device was slow, or
            failed and the next level had to do it: `inquest events --since 24h` has each step.
          runbook_url: docs/reference/alerts.md#inquestfencingslow

      - alert: InquestWatchdogClosed
        expr: |
          max by (cluster, node) ((
            inquest_watchdog_open == 0
            and on (instance) inquest_armed == 1
            and on (instance) max_over_time(inquest_watchdog_open[1w]) == 1)
              * on (instance) group_left (cluster, node) inquest_node_info)
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.node }} is armed, and has no watchdog open"
          description: >-
            No guarded VM may start there. The device is missing, taken by another program, or cannot be
            set short enough: `inquest status` on {{ $labels.node }} says which.
          runbook_url: docs/reference/alerts.md#inquestwatchdogclosed

  - name: inquest-vms
    rules:
      - alert: InquestVmsFailed
        expr: |
          count by (cluster) (cluster_vm:inquest_vm_state:max{state="failed"} == 1)
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} guarded VM(s) failed, and are not tried again"
          description: >-
            {{ range $i, $one := query (printf "topk(10, cluster_vm:inquest_vm_state:max{cluster=%q,state='failed'} == 1)" $labels.cluster) }}{{ if $i }}, {{ end }}{{ $one.Labels.vm }}{{ end }}:
            they ended too often, or libvirt refuses them. `inquest vm list` has the reason; when that is
            mended, `inquest vm start NAME`.
          runbook_url: docs/reference/alerts.md#inquestvmsfailed

      - alert: InquestVmsDown
        expr: |
          count by (cluster) (min by (cluster, vm) (
            inquest_vm_down_seconds * on (instance) group_left (cluster) inquest_node_info) > 0)
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} guarded VM(s) are down for longer than a failover takes"
          description: >-
            No node reports them as running, and waiting is unlikely to help. `inquest status` names
            them, with the cause and what to do.
          runbook_url: docs/reference/alerts.md#inquestvmsdown

      - alert: InquestServiceDown
        expr: |
          count by (cluster, kind) (max by (cluster, vm, kind) (
            inquest_vm_finding_info{kind=~"storage-lost|no-uplink|qemu-silent|unhealthy|started-early"}
              * on (instance) group_left (cluster) inquest_node_info))
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} guarded VM(s) on living nodes may serve nobody: {{ $labels.kind }}"
          description: >-
            Inquest has not recovered them within a minute. `inquest vm list` says what each lacks, and what
            the cluster does or why it does nothing.
          runbook_url: docs/reference/alerts.md#inquestservicedown

      - alert: InquestVmsAtRisk
        expr: |
          count by (cluster) (max by (cluster, vm) (
            (inquest_vm_findings > 0 unless on (instance, vm)
              inquest_vm_findings <= on (instance, vm) count by (instance, vm) (
                inquest_vm_finding_info{kind=~"storage-lost|no-uplink|qemu-silent|unhealthy|started-early"}))
              * on (instance) group_left (cluster) inquest_node_info))
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} guarded VM(s) may lose data, or cannot fail over"
          description: >-
            Another domain writes a disk of theirs, or only one node reaches their disks.
            `inquest vm list` has the finding and the remedy of each.
          runbook_url: docs/reference/alerts.md#inquestvmsatrisk

      - alert: InquestVmsWaiting
        expr: |
          count by (cluster) (
            cluster_vm:inquest_vm_state:max{state=~"waiting|vetoed|starting"} == 1)
          unless on (cluster)
            cluster_node:inquest_peer_verdict:max{verdict=~"lost|hung|held|suspect"} == 1
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} guarded VM(s) should run, and do not"
          description: >-
            {{ range $i, $one := query (printf "topk(10, cluster_vm:inquest_vm_state:max{cluster=%q,state=~'waiting|vetoed|starting'} == 1)" $labels.cluster) }}{{ if $i }}, {{ end }}{{ $one.Labels.vm }}{{ end }}:
            no node has room for them, their address answers somewhere, or the cluster is not armed.
            `inquest vm list` has the reason of each.
          runbook_url: docs/reference/alerts.md#inquestvmswaiting

      - alert: InquestVmsPaused
        expr: |
          count by (cluster) (cluster_vm:inquest_vm_state:max{state="paused"} == 1)
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} guarded VM(s) are paused"
          description: >-
            `inquest vm list` has the cause: a person, a migration whose hand-over hangs, or a disk that
            does not answer. After a storage fault they resume by themselves when it answers. If
            only one node has the trouble, `inquest maintenance on NODE` has its VMs run elsewhere.
          runbook_url: docs/reference/alerts.md#inquestvmspaused

      - alert: InquestVmsUnknown
        expr: |
          count by (cluster) (cluster_vm:inquest_vm_state:max{state="unknown"} == 1)
          unless on (cluster)
            cluster_node:inquest_peer_verdict:max{verdict=~"lost|hung|held|suspect"} == 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The state of {{ $value }} guarded VM(s) is unknown"
          description: >-
            All nodes are there, so they may well be running: libvirt or inquest-guardd of their node does
            not answer. `inquest vm list` says whose; `systemctl status libvirtd inquest-guardd` there.
          runbook_url: docs/reference/alerts.md#inquestvmsunknown

      - alert: InquestVmRestarts
        expr: |
          max by (cluster, vm) (
            increase(inquest_vm_starts_total[1h])
              * on (instance) group_left (cluster) inquest_node_info) > 2.5
          unless on (cluster) max_over_time(cluster_node:inquest_maintenance:max[1h])
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.vm }} was started {{ $value | printf \"%.0f\" }} times within an hour"
          description: >-
            The guest itself ends again and again, or somebody shuts it down inside and it is started
            again: use `inquest vm stop {{ $labels.vm }}` for that. `inquest explain {{ $labels.vm }}` has
            its failures.
          runbook_url: docs/reference/alerts.md#inquestvmrestarts

      - alert: InquestVmsHomeless
        expr: |
          max by (cluster) (
            inquest_vm_homeless_if_lost * on (instance) group_left (cluster) inquest_node_info) > 0
          unless on (cluster) cluster_node:inquest_missed:max
          unless on (cluster) cluster_node:inquest_maintenance:max
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "If one node was lost, {{ $value }} guarded VM(s) would find no room"
          description: >-
            The cluster is too full. `inquest capacity` says for each node who would stay down: add memory,
            move something away, or give the VMs that matter a higher priority.
          runbook_url: docs/reference/alerts.md#inquestvmshomeless

  - name: inquest-daemon
    rules:
      - alert: InquestNothingAnswers
        expr: max by (job) (up{job="inquest"}) == 0 or absent(up{job="inquest"})
        for: 3m
        labels: {severity: page}
        annotations:
          summary: "No node answers Prometheus"
          description: >-
            Either all nodes are down, or the network between them and Prometheus is: nothing is known, and
            no other alert of Inquest can fire. Try `inquest status` on any node.
          runbook_url: docs/reference/alerts.md#inquestnothinganswers

      - alert: InquestDaemonNotAnswering
        expr: |
          (
            (up{job="inquest"} == 0) + on (instance) group_left (cluster, node)
              0 * instance:inquest_node_info:last
            or on (instance) up{job="inquest"} == 0
          )
          unless on (cluster, node) cluster_node:inquest_missed:max
          unless on (cluster, node) cluster_node:inquest_maintenance:max
          unless on (job) max by (job) (up{job="inquest"}) == 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus"
          description: >-
            The other nodes do not miss it, so the node itself is alive: its inquest-webd, or the way from
            Prometheus to port 9740 there, is at fault. `systemctl status inquestd inquest-webd` on it.
          runbook_url: docs/reference/alerts.md#inquestdaemonnotanswering

      - alert: InquestStateDiskFails
        expr: |
          max by (cluster, node, state) (
            inquest_state_disk{state!="ok"} * on (instance) group_left (cluster) inquest_node_info)
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "The state disk of {{ $labels.node }} is {{ $labels.state }}"
          description: >-
            The node keeps its VMs, but does not vote, so the next failure may not be recovered. Free
            space under /var/lib/inquest there, or check `dmesg` for disk errors.
          runbook_url: docs/reference/alerts.md#inqueststatediskfails

      - alert: InquestHolderMissing
        expr: |
          max by (cluster, node) (inquest_watchdog_holder_missing
            * on (instance) group_left (cluster, node) inquest_node_info) == 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "A restart of inquestd would reset {{ $labels.node }}"
          description: >-
            inquest-holder has died there, and was not replaced. Read `journalctl -u inquestd`, and run
            `inquest maintenance on {{ $labels.node }}` before any restart or upgrade.
          runbook_url: docs/reference/alerts.md#inquestholdermissing

      - alert: InquestLedgerSlow
        expr: |
          histogram_quantile(0.99, sum by (cluster, node, le) (
            rate(inquest_ledger_write_seconds_bucket[15m])
              * on (instance) group_left (cluster, node) inquest_node_info)) > 0.25
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.node }}: the ledger's disk takes {{ $value | humanizeDuration }}"
          description: >-
            Nothing is agreed on faster than a majority of disks can write, and a slow voter loses
            elections. Look at what else writes to the disk of /var/lib/inquest there, and at its health.
          runbook_url: docs/reference/alerts.md#inquestledgerslow

      - alert: InquestSchedulingGaps
        expr: |
          max by (cluster, node) (
            increase(inquest_scheduling_gaps_total[10m])
              * on (instance) group_left (cluster, node) inquest_node_info) > 5
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.node }} woke late {{ $value | printf \"%.0f\" }} times in 10 min"
          description: >-
            The node is at fault, not the network: too little processor time for inquestd (real-time
            priority refused, see `inquest doctor`), or a machine that is itself frozen now and then. While
            it stalls it testifies nothing.
          runbook_url: docs/reference/alerts.md#inquestschedulinggaps

      - alert: InquestEventsUnsaved
        expr: |
          max by (cluster, node) (
            inquest_events_unsaved * on (instance) group_left (cluster, node) inquest_node_info) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.node }}: {{ $value }} events wait for room on the disk"
          description: >-
            The disk of /var/lib/inquest there is full or does not answer. Beats go on; what was seen is
            lost with the next restart, and a voter without room does not vote.
          runbook_url: docs/reference/alerts.md#inquesteventsunsaved

      - alert: InquestBeatsRefused
        expr: |
          sum by (cluster, node, reason) (
            rate(inquest_datagrams_refused_total{
              reason=~"key|mac|version|ancient|other-boot|unknown-member|other-cluster"}[10m])
              * on (instance) group_left (cluster, node) inquest_node_info) > 0.1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.node }} refuses datagrams: {{ $labels.reason }}"
          description: >-
            Somebody speaks to it who is not of this cluster, has another key, or runs another version.
            `inquest doctor` on {{ $labels.node }} says what to do.
          runbook_url: docs/reference/alerts.md#inquestbeatsrefused

  - name: inquest-findings
    rules:
      # The items that have outlasted their code's delay. `node` repeats the subject for the joins.
      - record: cluster:inquest_finding_due:max
        expr: |
          label_replace(max by (cluster, code, subject, severity) ((
            inquest_finding_due == 1 and on (instance) inquest_quorate == 1
            or inquest_finding_due{code=~"no-quorum|node-removed"} == 1)
            * on (instance) group_left (cluster) inquest_node_info), "node", "$1", "subject", "(.+)")

      # Every code alerts here, also a new one, except while an alert above is pending or firing for it.
      - alert: InquestFinding
        expr: |
          max without (node) (cluster:inquest_finding_due:max
          unless (cluster:inquest_finding_due:max{code=~"node-(suspect|lost|failed|fenced|condemned)"}
            and on (cluster, node) ALERTS{alertname=~"InquestNode(Held|Hung|Lost|Isolated|Suspect|Partitioned|Fenced)"})
          unless (cluster:inquest_finding_due:max{code=~"no-(quorum|lease)"}
            and on (cluster, node) ALERTS{alertname=~"InquestNode(Held|Hung|Lost|Isolated|Suspect|Partitioned|Fenced)"})
          unless (cluster:inquest_finding_due:max{code=~"node-(stopped|degraded)"}
            and on (cluster, node) ALERTS{alertname=~"InquestNode(Gone|Degraded|Partitioned)"})
          unless (cluster:inquest_finding_due:max{code="state-disk"}
            and on (cluster, node) ALERTS{alertname="InquestStateDiskFails"})
          unless (cluster:inquest_finding_due:max{code="watchdog-not-open"}
            and on (cluster, node) ALERTS{alertname="InquestWatchdogClosed"})
          unless (cluster:inquest_finding_due:max{code="watchdog-no-holder"}
            and on (cluster, node) ALERTS{alertname="InquestHolderMissing"})
          unless (cluster:inquest_finding_due:max{code="node-unfenceable"}
            and on (cluster, node) ALERTS{alertname="InquestNodeUnfenceable"})
          unless (cluster:inquest_finding_due:max{code=~"no-(quorum|lease|coordinator)"}
            and on (cluster) ALERTS{alertname=~"InquestNo(Quorum|Coordinator)"})
          unless (cluster:inquest_finding_due:max{code="config-differs"}
            and on (cluster) ALERTS{alertname="InquestConfigDiffers"})
          unless (cluster:inquest_finding_due:max{code="not-armed"}
            and on (cluster) ALERTS{alertname="InquestNotArmed"})
          unless (cluster:inquest_finding_due:max{code=~"path-down|link-down"}
            and on (cluster) ALERTS{alertname=~"Inquest(PathDead|PathCut|OwnLinkDown|NodeOffPath|NodePartitioned)"})
          unless (cluster:inquest_finding_due:max{code=~"path-(unreliable|flapping|mtu)"}
            and on (cluster) ALERTS{alertname=~"InquestPath(Degrading|Loss|Flapping)"})
          unless (cluster:inquest_finding_due:max{code="leg-down"}
            and on (cluster) ALERTS{alertname="InquestBondLegDown"})
          unless (cluster:inquest_finding_due:max{code="bus-down"}
            and on (cluster) ALERTS{alertname="InquestBusLinkDown"})
          unless (cluster:inquest_finding_due:max{code="fence-device-failed"}
            and on (cluster) ALERTS{alertname="InquestFirstFenceLevelFails"})
          unless (cluster:inquest_finding_due:max{code="fence-device-slow"}
            and on (cluster) ALERTS{alertname="InquestFenceDeviceSlow"})
          unless (cluster:inquest_finding_due:max{code="vm-no-failover"}
            and on (cluster) ALERTS{alertname="InquestVmsHomeless"})
          unless (cluster:inquest_finding_due:max{code=~"vm-(down|failed|stopping|waiting|paused)"}
            and on (cluster) ALERTS{alertname=~"InquestVms(Down|Failed|Waiting|Paused)"})
          unless (cluster:inquest_finding_due:max{code="vm-unknown"}
            and on (cluster) ALERTS{alertname="InquestVmsUnknown"})
          unless (cluster:inquest_finding_due:max{code=~"vm-(storage-lost|no-uplink|qemu-silent|unhealthy|started-early)"}
            and on (cluster) ALERTS{alertname="InquestServiceDown"})
          unless (cluster:inquest_finding_due:max{code=~"vm-(storage-full|second-writer|unreachable|changing|not-agreed)"}
            and on (cluster) ALERTS{alertname="InquestVmsAtRisk"})
          unless (cluster:inquest_finding_due:max{code=~"vm-(cached|misplaced|no-hook|firmware|group|keep-running)"}
            and on (cluster) ALERTS{alertname="InquestVmsAtRisk"})
          )
        for: 30s
        labels:
          severity: '{{ if eq $labels.severity "critical" }}page{{ else }}ticket{{ end }}'
        annotations:
          summary: "{{ $labels.cluster }}: {{ $labels.code }} {{ $labels.subject }}"
          description: >-
            `inquest health` on any node shows this item with its cause and its remedy.
          runbook_url: docs/reference/alerts.md#inquestfinding
