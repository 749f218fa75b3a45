// A failover as four steps with a countdown. The list has the time, and says if a person must act.
/** @import { Item } from './health.js' */
/** @import { Member, View, Vm } from './types.js' */
import { element } from './elements.js';
import { mark } from './marks.js';

/**
 * @typedef {{title: string, note: string, state: 'done' | 'now' | 'stuck' | 'next'}} Step
 * @typedef {{steps: Step[], seconds: number | null}} Failover
 */

/** @type {Record<string, string>} */
const proofs = {
    power_off: 'its power is off',
    storage_cut: 'cut off from storage',
    rebooted: 'it has booted since',
    self_fence_elapsed: 'by its watchdog',
    released: 'it runs no VMs',
    operator: 'confirmed by a person',
};
const spoken = { done: 'done', now: 'in progress', stuck: 'needs you', next: 'to come' };

/** @type {Map<string, string[]>} The VMs of each failed node; its incident names them only later. */
const seen_down = new Map();

/** @type {(item: Item, view: View) => Vm[]} */
function affected(item, { incidents, vms }) {
    const names = [
        ...(seen_down.get(item.node) ?? []),
        ...item.effects.flatMap((one) =>
            /^vm-(starting|waiting|down)$/.test(one.code) ? one.vms : [],
        ),
        ...incidents
            .flatMap((one) => (one.end === null && one.reassigned) || [])
            .flatMap((move) => (move.from === item.node ? move.vm : [])),
    ];
    return vms.filter((vm) => names.includes(vm.name) && vm.wanted !== 'stopped');
}

/** @type {(item: Item, condemned: Member['condemned']) => Step} */
function fence_step({ node, command }, condemned) {
    const title = `Fence ${node}`;
    if (!condemned) return { title, state: 'next', note: '' };
    if (condemned.receipt) return { title, state: 'done', note: proofs[condemned.receipt] ?? '' };
    if (command) return { title, state: 'stuck', note: condemned.held ? 'on hold' : 'no proof' };
    return { title, state: 'now', note: 'proving that it is off' };
}

/** @type {(vms: Vm[], fence: Step) => Step} */
function start_step(vms, fence) {
    const title = 'Start VMs';
    if (fence.state !== 'done') return { title, state: 'next', note: `${vms.length} waiting` };
    const left = vms.filter((vm) => vm.state !== 'running');
    const note = `${vms.length - left.length} of ${vms.length} running`;
    if (left.length === 0) return { title, note, state: 'done' };
    return { title, note, state: left.every((vm) => vm.state === 'failed') ? 'stuck' : 'now' };
}

/**
 * Null if the item is no failover.
 * @type {(item: Item, view: View) => Failover | null}
 */
export function failover_of(item, view) {
    if (!view.status.armed || !/^node-(lost|failed|fenced)$/.test(item.code)) return null;
    if (item.code !== 'node-fenced') seen_down.set(item.node, item.vms);
    const vms = affected(item, view);
    if (vms.length === 0) return null;
    const condemned = view.status.peers.find(({ name }) => name === item.node)?.condemned;
    const fence = fence_step(item, condemned);
    return {
        seconds:
            item.impact && typeof item.wait_ms === 'number' ? Math.ceil(item.wait_ms / 1000) : null,
        steps: [
            { title: 'Detect', state: 'done', note: `${item.node} is out` },
            condemned
                ? { title: 'Agree', state: 'done', note: 'by a majority' }
                : { title: 'Agree', state: 'now', note: 'it may still return' },
            fence,
            start_step(vms, fence),
        ],
    };
}

/** @param {View} view */
export function forget_failovers({ status }) {
    for (const { name, verdict, condemned } of status.peers) {
        if (!condemned && ['alive', 'degraded'].includes(verdict)) seen_down.delete(name);
    }
}

/** @param {Step} step */
const step_entry = ({ title, note, state }) =>
    element(
        'li',
        { 'data-state': state, 'aria-current': ['now', 'stuck'].includes(state) && 'step' },
        element('b', {}, mark(state), title),
        element('span', { class: 'unseen' }, `, ${spoken[state]}: `),
        element('span', { class: 'why' }, note),
    );

/** @param {Failover} failover */
export const failover_parts = ({ steps, seconds }) => [
    element('ol', { class: 'steps', 'aria-label': 'Failover' }, steps.map(step_entry)),
    seconds !== null &&
        element(
            'p',
            { class: 'countdown', role: 'timer' },
            element('b', {}, seconds > 0 ? `${seconds} s` : 'now'),
            seconds > 0 && element('span', { class: 'why' }, ' to go'),
        ),
];
