// The actions on the cluster and its nodes. The conditions only choose which buttons to show.
/** @import { Action, Field, Member, View } from './types.js' */
import { all_members, is_heard } from '../web/nodes.js';

/** @type {(view: View) => Member[]} */
export const members = (view) => all_members(view).filter((node) => node.standing !== 'invited');

/** @type {Action} */
export const arm = {
    label: 'Arm',
    title: 'Arm the cluster',
    effect: 'The cluster will fence a lost node, and start its VMs on the others.',
    words: () => ['arm'],
};

/** @type {(cluster: string) => Action} */
export const disarm = (cluster) => ({
    label: 'Disarm',
    title: 'Disarm the cluster',
    effect: 'The cluster will only observe. If a node fails, its VMs stay down.',
    subject: cluster,
    is_destructive: true,
    words: () => ['disarm'],
});

/** @type {(name: string) => Action} */
export const doctor = (name) => ({
    label: `Check ${name}`,
    title: `Check ${name}`,
    effect: 'Checks the health of this node, and suggests fixes.',
    is_report: true,
    words: () => ['doctor'],
});

/** @type {(moving: string) => Field} */
const vms_field = (moving) => ({
    name: 'keep',
    label: 'Its guarded VMs',
    choices: [
        ['', moving],
        ['yes', 'Leave them where they are'],
    ],
});

/** @type {(state: string, name: string) => Action['words']} */
const maintenance_words = (state, name) => (values) =>
    ['maintenance', values.keep ? '--keep-vms' : [], '--', state, name].flat();

/** @type {(name: string) => Action} */
const begin_maintenance = (name) => ({
    label: 'Begin maintenance',
    title: `Begin maintenance of ${name}`,
    effect: `${name} will take no VMs, and is not fenced. VMs that you leave do not fail over.`,
    subject: name,
    fields: () => [vms_field('Move them to other nodes')],
    words: maintenance_words('on', name),
});

/** @type {(name: string) => Action} */
export const end_maintenance = (name) => ({
    label: 'End maintenance',
    title: `End maintenance of ${name}`,
    effect: `${name} will take VMs again. An armed cluster fences it if it is silent.`,
    subject: name,
    fields: () => [vms_field('Move them back')],
    words: maintenance_words('off', name),
});

/** @type {(name: string) => Action} */
export const power_on = (name) => ({
    label: 'Power on',
    title: `Power on ${name}`,
    effect: `Its fence device switches ${name} on. It rejoins when it has booted.`,
    subject: name,
    words: () => ['fence', 'on', '--', name],
});

/** @type {(name: string) => Action} */
export const release = (name) => ({
    label: 'Release',
    title: `Release the fencing of ${name}`,
    effect: `Fencing resumes. It can switch ${name} off, with everything that still runs there.`,
    subject: name,
    is_destructive: true,
    is_dangerous: true,
    words: () => ['release', '--', name],
});

/**
 * Only an item of the list offers it. The command itself warns, and asks for the name.
 * @type {(name: string) => Action}
 */
export const confirm_off = (name) => ({
    label: 'Confirm off',
    title: `Confirm off: ${name}`,
    effect: `Use this when no fence device can prove that ${name} is off, and you have seen it.`,
    subject: name,
    is_dangerous: true,
    words: () => ['confirm-off', '--', name],
});

/** @type {(node: Member) => Action[]} */
export function node_actions(node) {
    const { name, condemned, maintenance } = node;
    const is_away = !is_heard(node) && node.verdict !== 'suspect';
    return [
        is_away && condemned?.receipt !== '' ? power_on(name) : [],
        maintenance ? end_maintenance(name) : begin_maintenance(name),
        condemned?.held && !condemned.receipt ? release(name) : [],
    ].flat();
}
