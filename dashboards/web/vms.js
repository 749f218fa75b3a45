// The VMs as the page shows and counts them.
/** @import { Item } from './health.js' */
/** @import { View, Vm } from './types.js' */
import { tone_of } from './marks.js';
import { by_name, plural } from './phrases.js';

/** @type {(vm: Vm) => number} */
const rank = ({ state }) => ['bad', 'warn', 'good', 'faint'].indexOf(tone_of(state));

/**
 * Those in trouble come first. The daemon calls the VMs of a lost node `unknown`; the list knows
 * that they are down.
 * @type {(vms: Vm[], items: Item[], status: View['status']) => Vm[]}
 */
export function shown_vms(vms, items, { armed }) {
    // Another node may run a VM that this one has halted.
    const outages = items.filter((item) => armed && item.impact && item.code !== 'no-quorum');
    const down = new Set(outages.flatMap((item) => item.vms));
    return vms
        .map((vm) => (down.has(vm.name) ? { ...vm, state: 'down' } : vm))
        .sort((a, b) => rank(a) - rank(b) || by_name(a, b));
}

/**
 * The word for a VM's mark. One that runs may still have lost its storage or uplink.
 * @type {(vm: Vm, items: Item[]) => string}
 */
export function vm_health({ name, state }, items) {
    const has_problem = items
        .flatMap((item) => (item.mute ? [] : [item, ...item.effects]))
        .some(
            (one) =>
                one.code.startsWith('vm-') && one.subject === name && one.severity !== 'advice',
        );
    return state === 'running' && has_problem ? 'warning' : state;
}

/**
 * "2 down, 13 running"
 * @param {Vm[]} vms
 */
export const tally = (vms) =>
    [...new Set(vms.map((vm) => vm.state))]
        .map((state) => `${vms.filter((vm) => vm.state === state).length} ${state}`)
        .join(', ');

/**
 * Answers "Are my VMs running?".
 * @param {Vm[]} vms
 */
export function vm_summary(vms) {
    if (vms.length === 0) return 'No VM is guarded yet';
    const others = vms.filter((vm) => vm.state !== 'running');
    if (others.length === 0)
        return `${vms.length > 2 ? 'All ' : ''}${plural(vms.length, 'VM')} running`;
    return `${vms.length - others.length} of ${plural(vms.length, 'VM')} running, ${tally(others)}`;
}
