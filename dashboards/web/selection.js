// The present facts of the node or VM that the side panel shows.
/** @import { NodeFacts } from './nodes.js' */
/** @import { View, Vm } from './types.js' */
import { element, prose, rebuild } from './elements.js';
import { node_facts } from './nodes.js';
import { clock, gibibytes } from './phrases.js';
import { tally } from './vms.js';

/** @param {number | null | undefined} mib */
const size = (mib) =>
    typeof mib === 'number' && (mib < 1024 ? `${mib} MiB` : `${gibibytes(mib)} GiB`);

/** @param {Vm} vm */
const of_vm = (vm) => ({
    Name: vm.guest_name,
    State: vm.owner ? `${vm.state} on ${vm.owner}` : vm.state,
    Reason: vm.why,
    'Moving to': vm.moving_to,
    Memory: size(vm.memory_mib),
    vCPUs: vm.vcpus,
    Priority: vm.priority,
});

/** @param {NodeFacts} node */
const of_node = (node) => ({
    State: node.state,
    Problem: node.problem,
    Role: node.role,
    VMs: tally(node.vms),
    'Room for VMs': size(node.room?.memory_placeable_mib),
    Fencing: node.fencing,
});

/**
 * Returns the facts that it shows.
 * @type {(list: HTMLElement, view: View) => unknown}
 */
export function show_selection(list, view) {
    const vm = view.vms.find(({ name }) => view.selected === `vm ${name}`);
    const node = node_facts(view).find(({ name }) => view.selected === `node ${name}`);
    const facts = Object.entries({
        'Out of date': view.is_silent && `no news since ${clock(view.status.time)}`,
        ...((vm && of_vm(vm)) ?? (node && of_node(node))),
    });
    rebuild(list, facts, () =>
        facts.map(
            ([name, value]) =>
                value && [element('dt', {}, name), element('dd', {}, prose(`${value}`))],
        ),
    );
    return facts;
}
