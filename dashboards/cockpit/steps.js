// What is left for a person to do after a failure.
/** @import { Action, Member, View, Vm } from './types.js' */
import { arm, confirm_off, end_maintenance, power_on, release } from './node_actions.js';
import { is_reachable, members } from './node_actions.js';
import { move_back, start } from './vm_actions.js';

/** @typedef {{text: string, action?: Action}} Step */

const move_back_within_ms = 24 * 3600 * 1000;
// A wrong confirmation corrupts disks, so the fence devices get their turn before it is suggested.
const fencing_patience_ms = 60 * 1000;

/** @type {(node: Member, now: number) => Step | []} */
function node_step(node, now) {
    const { name, condemned } = node;
    if (condemned?.held && !condemned.receipt)
        return { text: `The fencing of ${name} is on hold.`, action: release(name) };
    if (is_reachable(node) && node.maintenance)
        return { text: `${name} is in maintenance.`, action: end_maintenance(name) };
    if (is_reachable(node) || !condemned) return [];
    if (condemned.receipt) {
        const is_booting = node.power_on?.stage === 'done' && node.power_on.entry > condemned.entry;
        if (!is_booting) return { text: `${name} is fenced.`, action: power_on(name) };
        return { text: `${name} was powered on. If it does not rejoin, look at its console.` };
    }
    if (now - Date.parse(node.since ?? '') < fencing_patience_ms) return [];
    return {
        text: `${name} is not proven off yet. If its fencing fails, check the machine yourself.`,
        action: confirm_off(name),
    };
}

/** @type {(view: View, vm: Vm) => Step | []} */
function vm_step(view, vm) {
    if (vm.state === 'failed') return { text: `${vm.name} has failed.`, action: start(view, vm) };
    const now = Date.parse(view.status.time);
    const last = view.incidents
        .filter(({ end }) => end === null || now - Date.parse(end) < move_back_within_ms)
        .flatMap((incident) => incident.reassigned ?? [])
        .find((one) => one.vm === vm.name && one.to === vm.owner);
    if (!last || last.from === vm.owner || vm.state !== 'running') return [];
    if (!vm.fits?.includes(last.from)) return [];
    return {
        text: `${vm.name} failed over from ${last.from}, which can run it again.`,
        action: move_back(vm, last.from),
    };
}

/** @type {(view: View) => Step[]} */
export const next_steps = (view) => [
    ...members(view).flatMap((node) => node_step(node, Date.parse(view.status.time))),
    ...view.vms.flatMap((vm) => vm_step(view, vm)),
    ...(view.status.armed ? [] : [{ text: 'The cluster only observes.', action: arm }]),
];
