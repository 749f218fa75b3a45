// The VMs as the page shows and counts them.
/** @import { Item } from './health.js' */
/** @import { Vm } from './types.js' */
import { tone_of } from './marks.js';
import { by_name, plural } from './phrases.js';

/** @type {(vm: Vm) => number} */
const rank = ({ state }) =>
    ['bad', 'warn', 'good', 'faint'].indexOf(state === 'unknown' ? 'warn' : tone_of(state));

/**
 * Those in trouble come first.
 * @param {Vm[]} vms
 */
export const shown_vms = (vms) => [...vms].sort((a, b) => rank(a) - rank(b) || by_name(a, b));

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
 * "2 unknown, 13 running"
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
