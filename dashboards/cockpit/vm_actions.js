// The actions on VMs. The conditions only choose which buttons to show.
/** @import { Action, Field, View, Vm } from './types.js' */
import { output_lines } from './command.js';
import { members } from './node_actions.js';

const move_back_within_ms = 24 * 3600 * 1000;
const list_domains = 'virsh --readonly -c qemu:///system list --all --persistent --uuid --name';

/** @type {(view: View) => Promise<Field>} */
async function unguarded_field({ status, vms }) {
    const field = { name: 'vm', label: `VM on ${status.node}`, attributes: { required: true } };
    const lines = await output_lines(list_domains.split(' ')).catch(() => null);
    if (!lines)
        return { ...field, hint: 'libvirt does not answer. Type the name, or the Proxmox VE ID.' };
    const active = await output_lines(list_domains.replace(' --all', '').split(' '));
    const choices = lines
        .filter((line) => !vms.some((vm) => line.startsWith(`${vm.uuid} `)))
        .map((line) => {
            const name = line.slice(line.indexOf(' ') + 1);
            return [name, active.includes(line) ? name : `${name} (not running on this node)`];
        })
        .sort();
    const none = choices.length === 0 ? `${status.node} has no unguarded VM. ` : '';
    return { ...field, choices, hint: `${none}For a VM of another node, open Cockpit there.` };
}

/** @type {(view: View) => Action} */
export const guard = (view) => ({
    label: 'Guard a VM',
    title: 'Guard a VM',
    effect: 'A guarded VM restarts on another node if its node fails. A running VM keeps running.',
    fields: async () => [
        await unguarded_field(view),
        {
            name: 'priority',
            label: 'Restart priority',
            attributes: { type: 'number', placeholder: '0' },
            hint: 'The highest starts first.',
        },
    ],
    words: ({ vm = '', priority }) =>
        ['vm', 'guard', priority ? `--priority=${priority}` : [], '--', vm].flat(),
});

/**
 * Nodes that do not fit come last. They can be chosen, because the command then says why not.
 * @type {(view: View, vm: Vm) => string[][]}
 */
function targets(view, { fits = [] }) {
    const others = members(view).filter((node) => node.role !== 'witness');
    return [
        ...fits.map((name) => [name, name]),
        ...others
            .filter(({ name }) => !fits.includes(name))
            .map(({ name }) => [name, `${name} (cannot take it now)`]),
    ];
}

/** @type {(view: View, vm: Vm) => Action} */
export const start = (view, vm) => ({
    label: 'Start',
    title: `Start ${vm.name}`,
    effect: `The cluster starts ${vm.name}, and keeps it running.`,
    subject: vm.name,
    fields: () => [
        { name: 'on', label: 'Node', choices: [['', 'The most suitable'], ...targets(view, vm)] },
    ],
    words: ({ on }) => ['vm', 'start', on ? `--on=${on}` : [], '--', vm.name].flat(),
});

/** @type {(vm: Vm) => Action} */
const stop = ({ name }) => ({
    label: 'Stop',
    title: `Stop ${name}`,
    effect:
        `${name} is shut down, by force if it exceeds its shutdown timeout. ` +
        'It stays off until you start it.',
    subject: name,
    is_destructive: true,
    words: () => ['vm', 'stop', '--', name],
});

/** @type {(vm: Vm, node: string) => Action} */
const move_back = ({ name, owner }, node) => ({
    label: 'Move back',
    title: `Move back ${name} to ${node}`,
    effect: `${name} migrates live from ${owner}. If only a restart can move it, you are asked.`,
    subject: name,
    words: ({ to = node }) => ['vm', 'move', '--', name, to],
});

/** @type {(view: View, vm: Vm) => Action} */
const move = (view, vm) => ({
    ...move_back(vm, ''),
    label: 'Move',
    title: `Move ${vm.name}`,
    fields: () => [
        {
            name: 'to',
            label: 'Node',
            choices: targets(view, vm).filter(([name]) => name !== vm.owner),
            attributes: { required: true },
        },
    ],
});

/** @type {(vm: Vm) => Action} */
const cancel_move = ({ name, moving_to }) => ({
    label: 'Cancel move',
    title: `Cancel move of ${name}`,
    effect: `The migration to ${moving_to} is aborted, and ${name} runs on where it is.`,
    subject: name,
    words: () => ['vm', 'move', '--cancel', '--', name],
});

/** @type {(vm: Vm) => Action} */
const unguard = ({ name }) => ({
    label: 'Unguard',
    title: `Unguard ${name}`,
    effect:
        `${name} will not fail over, and loses its options. ` +
        'This node keeps the VM; the others remove their definitions of it.',
    subject: name,
    is_destructive: true,
    words: () => ['vm', 'unguard', '--', name],
});

/**
 * After a failover, once the VM's former node can run it again.
 * @type {(view: View, vm: Vm) => string[]}
 */
function former_node(view, vm) {
    const now = Date.parse(view.status.time);
    const last = view.incidents
        .filter(({ end }) => end === null || now - Date.parse(end) < move_back_within_ms)
        .flatMap((incident) => incident.reassigned ?? [])
        .find((one) => one.vm === vm.name && one.to === vm.owner);
    if (!last || last.from === vm.owner || vm.state !== 'running') return [];
    return vm.fits?.includes(last.from) ? [last.from] : [];
}

/** @type {(view: View, node: string) => Action[]} */
export const moves_back_to = (view, node) =>
    view.vms
        .filter((vm) => !vm.moving_to && former_node(view, vm).includes(node))
        .map((vm) => ({ ...move_back(vm, node), label: `Move back ${vm.name}` }));

/** @type {(view: View, vm: Vm) => Action[]} */
export function vm_actions(view, vm) {
    if (vm.wanted === 'stopped') return [start(view, vm), unguard(vm)];
    if (vm.moving_to) return [cancel_move(vm), stop(vm), unguard(vm)];
    const is_down = !vm.owner || ['failed', 'saved', 'stopped'].includes(vm.state);
    const back = former_node(view, vm).map((node) => move_back(vm, node));
    const first = is_down ? [start(view, vm)] : [...back, move(view, vm)];
    return [...first, stop(vm), unguard(vm)];
}
