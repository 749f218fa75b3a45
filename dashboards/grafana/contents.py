"""What each dashboard shows."""

from __future__ import annotations

from dataclasses import replace

from panel import Panel
from queries import (
    ALERTS, CHOSEN, CLUSTER, CLUSTERS, DOWNTIME, FLAPS, HERE, INFO, KNOWN_NODE, MAJORITY, MEMBERS,
    MISSED, NODE, OBSERVER, OF_LEGS, OUTAGES, PATH_STATE, PLANNED_DOWNTIME, QUORATE, READINESS,
    UNFENCEABLE, VERDICT, VMS_DOWN, VM_STATE, WORST, ZERO, added, findings, new_in, total_by_vm,
)
from words import (
    FENCEABLE, GRAY, HEALTH, LEG, NONE, NO_YES, OBSERVES_ARMED, PATH_STATES, STANDING, UP, VERDICTS,
    VM_STATES, WATCHDOG,
)

FIRING = Panel(
    "timeline", "Alerts", 24,
    "What Prometheus alerts of. docs/reference/alerts.md has a section for each.",
    {"{{alertname}} {{node}}{{peer}}{{path}}{{vm}}{{code}} {{subject}}":
     f"max by (alertname, node, peer, path, vm, code, subject) ({ALERTS})"},
    height=5, words=NONE | {"firing": "red"}, empty="No alert")
SCRAPES = Panel(
    "timeline", "Scrapes", 24,
    "A scrape fails while the node is off or cut off, and while its inquestd is stalled.",
    {"{{node}}": f"min by (node) ((min_over_time(up[$__interval]) or up) {KNOWN_NODE})"},
    height=5, words={"failed": "red", "answered": "green"})
DOWNTIMES = Panel(
    "bars", "Unplanned downtime", 12,
    "Each outage at the time it ended. Inquest measures it, so one between two scrapes counts too.",
    {"{{vm}}": f"max by (vm) ({added(DOWNTIME)} {HERE}) > 0"}, unit="s", empty="No outage ended")

ABOUT_INCIDENT = (
    "What happened, one line under the other. Prometheus looks "
    "every few seconds only: `inquest events` has each step, with its reason.")
ABOUT_INTERCONNECT = (
    "Bonds, Ethernet and InfiniBand of the hosts: what "
    "Inquest sees, beside what node_exporter counts.")

# By file: the title, what it is for, and the panels.
DASHBOARDS = {
    "overview": ("Inquest: overview", "One cluster's health, VMs and nodes; then all clusters.", [
        Panel("figure", "Health", 6, "The worst item of `inquest health` that is not muted.",
              {"health": f"{WORST} {CHOSEN}"}, height=4, words=HEALTH, steps={GRAY: None}),
        Panel("figure", "VMs down now", 6,
              "Guarded VMs that should run and do not. Only a majority knows.",
              {"VMs": f"{VMS_DOWN} {CHOSEN}"},
              height=4, steps={GRAY: None, "green": 0, "red": 1}, empty="unknown"),
        Panel("figure", "Outages", 6, "Unplanned outages of VMs that ended in the time shown.",
              {"outages": f"sum(round({total_by_vm(OUTAGES)}))"},
              height=4, steps={GRAY: None, "green": 0, "orange": 1}, empty="No VM is guarded"),
        Panel("figure", "Most downtime of a VM", 6, "The sum of its unplanned outages that ended "
              "in the time shown.", {"downtime": f"max({total_by_vm(DOWNTIME)})"}, height=4,
              unit="s", steps={GRAY: None, "green": 0, "orange": 0.001}, empty="No VM is guarded"),
        Panel("table", "Findings", 24,
              "The items of `inquest health`, which also has their causes and remedies.",
              {"": f"max by (severity, code, subject, muted) ({findings('')} {HERE})"},
              height=6, sort="code", empty="None reported"),
        Panel("table", "Downtime by VM", 12,
              "Outages that ended in the time shown, by the node that saw the most. `inquest "
              "report` joins what all nodes saw, and has the causes.", {
                  "outages": f"round({total_by_vm(OUTAGES)})",
                  "unplanned": total_by_vm(DOWNTIME),
                  "planned": total_by_vm(PLANNED_DOWNTIME),
              }, unit="s", units={"outages": "short"}, sort="-unplanned", empty="No VM is guarded"),
        DOWNTIMES,
        Panel("table", "Nodes", 24, "The majority's verdict, then what the node says of itself.", {
            "verdict": f'max by (node) (label_replace({VERDICT} {MAJORITY}, "node", "$1", "peer",'
                       f' "(.+)")) or {list(VERDICTS).index("unknown")} * {MEMBERS}',
            "answers": f"group by (node) ({INFO}) or 0 * {MEMBERS}",
            "majority": f"max by (node) (inquest_quorate {NODE})",
            "coordinates": f"max by (node) (inquest_coordinator {NODE})",
            "isolated": f"max by (node) (inquest_isolated {NODE})",
            "lease left": f"max by (node) (inquest_lease_remaining_seconds {NODE})",
            "watchdog": f"max by (node) ((inquest_watchdog_open + inquest_watchdog_fed) {NODE})",
        }, columns={"verdict": VERDICTS, "answers": NO_YES, "majority": NO_YES,
                    "coordinates": NONE | {"yes": "green"}, "isolated": NONE | {"yes": "red"},
                    "watchdog": WATCHDOG}, units={"lease left": "s"}, sort="node"),
        FIRING,
        Panel("timeline", "Verdicts", 24,
              "What members with a majority say of each node; the worst where they differ.",
              {"{{peer}}": f"max by (peer) ({VERDICT} {MAJORITY})"}, words=VERDICTS),
        Panel("lines", "Guarded VMs by state", 12, "Each VM is counted once.",
              {"{{state}}":
               f"sum by (state) (max by (vm, state) (inquest_vm_state {MAJORITY})) > 0"},
              empty="No VM is guarded"),
        Panel("lines", "Guarded VMs by node", 12, "Who owns how many.",
              {"{{node}}":
               f"count by (node) (max by (vm, node) (inquest_vm_owner_info {MAJORITY}))"},
              empty="No VM is guarded"),
        Panel("table", "Clusters", 24,
              "Counted by members with a majority. Choose a cluster above to see more of it.", {
                  "health": WORST,
                  "VMs down": VMS_DOWN,
                  "majority": f"max by (cluster) (inquest_quorate {CLUSTER})",
                  "mode": f"max by (cluster) (inquest_armed {CLUSTER})",
                  "nodes that answer": f"count by (cluster) (inquest_node_info) or 0 * {CLUSTERS}",
                  "nodes missed": f"sum by (cluster) (max by (cluster, peer) ({MISSED} {CLUSTER}"
                                  f" {QUORATE}))",
                  "paths dead": "sum by (cluster) (1 - max by (cluster, path)"
                                f" (inquest_path_up {CLUSTER}))",
                  "not fenceable": f"sum by (cluster) (max by (cluster, node) ({UNFENCEABLE}"
                                   f" {CLUSTER})) or {ZERO}",
              }, height=6, sort="-health", steps={"transparent": None, "orange": 1},
              columns={"health": HEALTH, "majority": NO_YES, "mode": OBSERVES_ARMED,
                       "nodes that answer": {}}),
    ]),

    "paths": ("Inquest: paths", "Who hears whom, on which path, and how well.", [
        Panel("matrix", "Who hears whom on $path", 8,
              "A row listens, a column speaks. A whole row in red: that node's receiving side. A "
              "whole column: its sending side. All of it: the switch.",
              {"node peer": f"max by (node, peer) ({PATH_STATE} {NODE})"
                            f' or label_replace(0 * {MEMBERS}, "peer", "$1", "node", "(.+)")'},
              words=PATH_STATES, for_each="path"),
        Panel("timeline", "Early warnings", 24,
              "The path still works, but is getting worse. `inquest paths` names the peer or port.",
              {"{{path}} on {{node}}: {{cause}}":
               'max by (path, node, cause) (max_over_time(inquest_path_warning{path=~"$path"}'
               f"[$__rate_interval]) {NODE}) > 0"},
              height=5, words=NONE | {"warning": "orange"}, empty="No warning"),
        Panel("timeline", "Detours", 24,
              "Another path carries this one's traffic. `inquest paths` names it.",
              {"{{path}}: {{node}} to {{peer}}":
               'max by (path, node, peer) (max_over_time(inquest_path_detour{path=~"$path"}'
               f"[$__rate_interval]) {NODE}) > 0"},
              height=5, words=NONE | {"detour": "orange"}, empty="No detour"),
        Panel("history", "States", 24, "Who hears whom, over time: the worst within each block.",
              {"{{path}}: {{node}} hears {{peer}}":
               "max by (path, node, peer) (max_over_time("
               f"({PATH_STATE} {NODE})[$__rate_interval:]))"}, height=14, words=PATH_STATES),
        Panel("history", "Loss", 24, "Missing beats, of the last 256 in that direction.",
              {"{{path}}: {{node}} hears {{peer}}":
               'max by (path, node, peer) (max_over_time(inquest_path_loss_ratio{path=~"$path"}'
               f"[$__rate_interval]) {NODE})"},
              height=14, unit="percentunit",
              steps={"green": None, "yellow": 0.005, "orange": 0.02, "red": 0.1}),
        Panel("heat", "Round trips", 12, "How many beats took how long, there and back.",
              {"{{le}}": 'sum by (le) (increase(inquest_path_rtt_seconds_bucket{path=~"$path"}'
                         f"[$__rate_interval]) {HERE})"}, unit="s"),
        Panel("lines", "Round trips: one in a hundred takes longer", 12,
              "By path. Processor time shows here as much as the network does.",
              {"{{path}}": "histogram_quantile(0.99, sum by (path, le) (rate("
                           f'inquest_path_rtt_seconds_bucket{{path=~"$path"}}[$__rate_interval])'
                           f" {HERE}))"}, unit="s"),
        Panel("bars", "Flaps", 12, "How often a path fell silent.",
              {"{{path}} to {{peer}}": f"max by (path, peer) ({added(FLAPS)} {HERE})"}),
        Panel("lines", "Time left before a verdict", 12,
              "The least that any observer had left before it would have missed the node on all "
              "paths. A dip to 0 is a verdict; dips near it are luck.",
              {"{{peer}}": f"min by (peer) (inquest_verdict_margin_seconds {HERE})"}, unit="s"),
        Panel("table", "Lost together", 24, "Paths that fail together are worth one.",
              {"times": f"max by (paths) (inquest_lost_together_total {HERE})"}, height=5,
              empty="No two paths were lost together"),
    ]),

    "incident": ("Inquest: incident", ABOUT_INCIDENT, [
        replace(DOWNTIMES, width=24, height=6),
        FIRING,
        Panel("timeline", "Each node of itself", 24, "Is it with a majority, and who leads?",
              {"{{node}}": f"(inquest_quorate + inquest_coordinator) {NODE}"}, height=5,
              words=STANDING),
        Panel("timeline", "Verdicts, by observer", 24,
              "Who said what of whom. Observers that differ for long are a cut network.",
              {"{{peer}}, says {{node}}": f"max by (peer, node) ({VERDICT} {NODE})"}, height=10,
              words=VERDICTS),
        Panel("lines", "Directions not heard, by path", 12,
              "All at once: the switch. As many as a node has peers: that node.",
              {"{{path}}": f"sum by (path) (1 - inquest_path_up {HERE})"}),
        Panel("lines", "Leases", 12, "At 0 a node may run no guarded VM.",
              {"{{node}}": f"inquest_lease_remaining_seconds {NODE}"}, unit="s"),
        Panel("timeline", "Guarded VMs", 24, "As members with a majority know them.",
              {"{{vm}}": f"max by (vm) ({VM_STATE} {MAJORITY})"}, height=10, words=VM_STATES,
              empty="No VM is guarded"),
        Panel("bars", "Fence devices asked", 12, "By node, device and what came of it.",
              {"{{node}} by {{device}}: {{result}}":
               "max by (node, device, result) ("
               f"{new_in('$__rate_interval', 'inquest_fence_attempts_total')} {HERE})"},
              empty="No device was asked"),
        Panel("bars", "Starts of guarded VMs", 12, "Each time that a VM was given to a node.",
              {"{{vm}}": f"max by (vm) ({added('inquest_vm_starts_total')} {HERE}) > 0"},
              empty="No VM was started"),
        Panel("bars", "Stalls", 24, "Time in which a node's inquestd did not run, shown when it "
              "ran again. It abstains from verdicts then.",
              {"{{node}}": f"{added('inquest_scheduling_gap_seconds_total')} {KNOWN_NODE}"},
              unit="s"),
        SCRAPES,
    ]),

    "fencing": ("Inquest: fence readiness", "Could each node be switched off, if it had to be?", [
        Panel("timeline", "Nodes", 24,
              "Ready: the first level would do. Unplanned: it has no device.",
              {"{{node}}": f"max by (node) ({READINESS} {HERE})"}, words=FENCEABLE),
        Panel("matrix", "Devices", 12, "A row is a node and its device, a column who asked it for "
              "its status. One that can do it is enough.",
              {"fence observer":
               'max by (fence, observer) (label_join(inquest_fence_ready, "fence", " by ", "node",'
               f' "device") {OBSERVER})'},
              words={"fails": "red", "ready": "green"}, empty="No node has a fence device"),
        Panel("bars of now", "VMs without a place, if this node was lost", 12,
              "By memory, groups and allowed nodes. `inquest capacity` names them.",
              {"{{node}}": f"max by (node) (inquest_vm_homeless_if_lost {HERE})"},
              steps={"green": None, "orange": 1}, axis=(0, 10), empty="No VM is guarded"),
        Panel("timeline", "Watchdogs", 12, "Starved: the machine is reset unless it is fed soon. "
              "Closed is as it should be while the cluster only observes.",
              {"{{node}}": f"(inquest_watchdog_open + inquest_watchdog_fed) {NODE}"},
              words=WATCHDOG),
        Panel("lines", "Leases, as a part of their length", 12,
              "Near 1 all the time: enough voters hear the node.",
              {"{{node}}": "(inquest_lease_remaining_seconds / (inquest_lease_length_seconds > 0))"
                           f" {NODE}"}, unit="percentunit", axis=(0, 1)),
        Panel("table", "Devices asked to switch off", 12, "In the time that is shown.",
              {"times": "max by (node, device, result) ("
                        f"{new_in('$__range', 'inquest_fence_attempts_total')} {HERE})"},
              empty="No device was asked"),
        Panel("bars of now", "Time to switch it off", 12,
              "From the first order to a device until the node was seen off, on average since "
              "inquest-webd began. Its VMs were down for as long.",
              {"{{node}}":
               "max by (node) (inquest_fence_duration_seconds_sum"
               f" / (inquest_fence_duration_seconds_count > 0) {HERE})"},
              unit="s", steps={"green": None, "orange": 60}, axis=(0, 60),
              empty="No node was fenced"),
    ]),

    "interconnect": ("Inquest: interconnect", ABOUT_INTERCONNECT, [
        Panel("timeline", "Legs of bonds", 12,
              "As Inquest judges them: also by LACP, and by a switch that hangs with its light on.",
              {"{{node}} {{bond}}: {{leg}}": "(inquest_bond_leg_up + (inquest_bond_leg_up *"
                                             f" inquest_bond_leg_in_use)) {NODE}"},
              words=LEG, empty="No path goes over a bond"),
        Panel("lines", "Legs that are missing", 12, "node_exporter: legs without MII link.",
              {"{{instance}} {{master}}": f"(node_bonding_slaves - node_bonding_active) {HERE}"},
              steps={"green": None, "red": 1}, empty="No bond, or no node_exporter"),
        Panel("lines", "Traffic by leg", 12,
              "node_exporter: received above the line, sent below.", {
                  "{{instance}} {{device}} in":
                  f"rate(node_network_receive_bytes_total[$__rate_interval]) {OF_LEGS}",
                  "{{instance}} {{device}} out":
                  f"-rate(node_network_transmit_bytes_total[$__rate_interval]) {OF_LEGS}",
              }, unit="Bps", axis=(None, None), empty="No bond, or no node_exporter"),
        Panel("lines", "Frames damaged or dropped", 12,
              "On all that lies below a path. Damaged when received: cable, transceiver, port. "
              "Dropped: too little room.", {
                  "{{node}} {{link}} {{direction}}: damaged":
                  f"rate(inquest_link_errors_total[$__rate_interval]) {NODE}",
                  "{{node}} {{link}} {{direction}}: dropped":
                  f"rate(inquest_link_drops_total[$__rate_interval]) {NODE}"}, unit="cps"),
        Panel("timeline", "InfiniBand ports", 12, "As Inquest sees them.",
              {"{{node}} {{device}}/{{port}}": f"inquest_hca_port_up {NODE}"}, words=UP,
              empty="No card for RDMA"),
        Panel("timeline", "InfiniBand ports: state", 12, "node_exporter. INIT: no subnet manager.",
              {"{{instance}} {{device}}/{{port}}": f"node_infiniband_state_id {HERE}"},
              words={"no change": GRAY, "DOWN": "red", "INIT": "orange", "ARMED": "yellow",
                     "ACTIVE": "green", "ACTIVE_DEFER": "yellow"},
              empty="No card for RDMA, or no node_exporter"),
        Panel("lines", "InfiniBand: errors", 12, "By kind. Symbol errors: the cable or its plug.", {
            "{{node}} {{device}}/{{port}}: {{kind}}":
            f"rate(inquest_hca_port_errors_total[$__rate_interval]) {NODE}",
            "{{instance}} {{device}}/{{port}}: went down":
            f"rate(node_infiniband_link_downed_total[$__rate_interval]) {HERE}"},
              unit="cps", empty="No card for RDMA"),
        Panel("lines", "InfiniBand: waiting to send", 12,
              "node_exporter: ticks in which a port had data and no credit. It grows where the "
              "fabric is full.",
              {"{{instance}} {{device}}/{{port}}":
               f"rate(node_infiniband_port_transmit_wait_total[$__rate_interval]) {HERE}"},
              unit="cps", empty="No card for RDMA, or no node_exporter"),
    ]),

    "health": ("Inquest: ledger and daemons", "Whether Inquest itself is well.", [
        Panel("table", "Daemons", 12, "One version everywhere, but during an upgrade; and one "
              "configuration.",
              {"": "max by (node, version, hash) (inquest_build_info"
                   f" * on (instance) group_left (hash) inquest_config_info {NODE})"}, sort="node"),
        Panel("lines", "Votes together", 12,
              "How many voters are together, as each node sees it. With fewer than are needed "
              "nothing can be agreed on.", {"{{node}}": f"inquest_votes_together {NODE}",
                                            "needed": f"max(inquest_votes_needed {HERE})"}),
        Panel("lines", "Ledger: one write in a hundred takes longer", 12,
              "The disk of /var/lib/inquest. A majority of them sets the pace.",
              {"{{node}}": "histogram_quantile(0.99, sum by (node, le) (rate("
                           f"inquest_ledger_write_seconds_bucket[$__rate_interval]) {NODE}))"},
              unit="s", steps={"green": None, "red": 0.25}, empty="Nothing was written"),
        Panel("lines", "Ledger: entries behind", 12, "Behind the node that is farthest.",
              {"{{node}}": f"scalar(max(inquest_ledger_applied_index {HERE}))"
                           f" - inquest_ledger_applied_index {NODE}"}),
        Panel("lines", "Ledger: term", 12,
              "It grows with each election. Often: the voters lose each other, or their disks are "
              "slow.", {"{{node}}": f"inquest_ledger_term {NODE}"}),
        Panel("lines", "Bus: latency by path", 12,
              "What the members agree over. No line: the link is down.",
              {"{{path}}": "max by (path) (inquest_bus_link_latency_seconds"
                           f" and (inquest_bus_link_up == 1) {HERE})"},
              unit="s", empty="No link of the bus is up"),
        Panel("bars", "Stalls", 12, "How often inquestd woke late.",
              {"{{node}}": f"{added('inquest_scheduling_gaps_total')} {KNOWN_NODE}"}),
        Panel("lines", "Longest stall", 12, "Since inquestd was started.",
              {"{{node}}": f"inquest_scheduling_gap_seconds_max {NODE}"}, unit="s"),
        SCRAPES,
        Panel("lines", "Datagrams refused", 12,
              "By reason; docs/internals/faults.md explains them.",
              {"{{node}}: {{reason}}":
               f"rate(inquest_datagrams_refused_total[$__rate_interval]) {NODE} > 0"},
              unit="cps", empty="None was refused"),
        Panel("lines", "Events not yet on the disk", 12, "Many, and for minutes: it is full.",
              {"{{node}}": f"inquest_events_unsaved {NODE}"}, steps={"green": None, "red": 100}),
    ]),
}
