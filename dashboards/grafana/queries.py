"""The parts of PromQL queries that panels share."""

from __future__ import annotations

from words import FENCEABLE, PATH_STATES, VERDICTS, VM_STATES

INFO = 'inquest_node_info{cluster="$cluster"}'
HERE = f"and on (instance) {INFO}"
MAJORITY = f"and on (instance) (inquest_quorate == 1) {HERE}"
# The name of the node that says so, as label `node`; as `observer` where `node` is somebody else.
NODE = f"* on (instance) group_left (node) {INFO}"
OBSERVER = (f'* on (instance) group_left (observer) '
            f'label_replace({INFO}, "observer", "$1", "node", "(.+)")')
OF_LEGS = (f'and on (instance, device) label_replace(inquest_bond_leg_up {HERE}, "device", "$1", '
           '"leg", "(.+)")')
CLUSTER = "* on (instance) group_left (cluster) inquest_node_info"
ZERO = "0 * count by (cluster) (inquest_node_info)"
QUORATE = "and on (instance) (inquest_quorate == 1)"
# A node that does not answer has no series. These remember it.
KNOWN = f"topk by (instance) (1, last_over_time({INFO}[1d]))"
KNOWN_NODE = f"* on (instance, job) group_left (node) {KNOWN}"
WAS_HERE = f"and on (instance) last_over_time({INFO}[$__range])"
CLUSTERS = "group by (cluster) (last_over_time(inquest_node_info[$__range]))"
# Each node lists all members in inquest_maintenance.
MEMBERS = f"group by (node) (inquest_maintenance {HERE} or on () {KNOWN})"


def number_of(metric: str, label: str, words: dict[str, str], more: str = "") -> str:
    """The word that holds, of a metric with one series of 0 or 1 for each, as its number."""
    terms = [f'{metric}{{{label}="{word}"{more}}} * {n}' for n, word in enumerate(words) if word]
    return "(" + "\n or ".join(terms) + ")"


def new_in(span: str, counter: str) -> str:
    """How many events there were in that time; the first one makes the counter, at 1."""
    return f"(increase({counter}[{span}]) > 0 or {counter} > 0 unless {counter} offset {span})"


def added(counter: str) -> str:
    """Growth in one step. increase() extrapolates, and misses what grew while scrapes failed."""
    now = f"last_over_time({counter}[$__interval])"
    before = f"last_over_time({counter}[1h] offset $__interval)"
    return f"({now} - {before} >= 0 or 1 * {now} < {before})"


def total_by_vm(counter: str) -> str:
    return f"max by (vm) (increase({counter}[$__range]) {WAS_HERE})"


def findings(labels: str) -> str:
    return (f"(inquest_finding{{{labels}}} {QUORATE}"
            f' or inquest_finding{{code=~"no-quorum|node-removed", {labels}}})')


VERDICT = number_of("inquest_peer_verdict", "verdict", VERDICTS)
PATH_STATE = number_of("inquest_path_state", "state", PATH_STATES, ', path=~"$path"')
VM_STATE = number_of("inquest_vm_state", "state", VM_STATES)
READINESS = number_of("inquest_node_fenceable", "state", FENCEABLE)
MISSED = 'inquest_peer_verdict{verdict=~"suspect|lost|hung|held|fenced"}'
DOWN = 'inquest_vm_state{state=~"unknown|starting|waiting|vetoed|paused|failed"}'
UNFENCEABLE = 'inquest_node_fenceable{state="unfenceable"}'
ALERTS = 'ALERTS{alertname=~"Inquest.+", alertstate="firing", cluster=~"$cluster|"}'
WARNINGS = findings('severity="warning", muted="false"')
CRITICAL = findings('severity="critical", muted="false"')
WORST = f"(max by (cluster) ((2 * {CRITICAL} or {WARNINGS}) {CLUSTER}) or {ZERO} or 3 * {CLUSTERS})"
VMS_DOWN = (f"(sum by (cluster) (max by (cluster, vm) ({DOWN} {CLUSTER} {QUORATE}))"
            f" or 0 * count by (cluster) (inquest_node_info {QUORATE}))")
CHOSEN = 'and on (cluster) label_replace(vector(1), "cluster", "$cluster", "", "")'
OUTAGES = 'inquest_vm_outages_total{planned="no"}'
DOWNTIME = 'inquest_vm_downtime_seconds_total{planned="no"}'
PLANNED_DOWNTIME = 'inquest_vm_downtime_seconds_total{planned="yes"}'
FLAPS = 'inquest_path_flaps_total{path=~"$path"}'
