// The button of an item of the list. The item's command only selects an action; it is never run.
/** @import { Action, View } from './types.js' */
/** @import { Item } from '../web/health.js' */
import { arm, confirm_off, end_maintenance, power_on, release } from './node_actions.js';
import { start } from './vm_actions.js';

/** @type {(view: View, item: Item) => Action[]} */
export function remedy_actions(view, { code, subject, command }) {
    const vm = view.vms.find(({ name }) => name === subject);
    /** @type {[string, string, Action | undefined][]} */
    const known = [
        ['node-failed', 'release', release(subject)],
        ['node-failed', 'confirm-off', confirm_off(subject)],
        ['node-fenced', 'fence on', power_on(subject)],
        ['maintenance', 'maintenance off', end_maintenance(subject)],
        ['not-armed', 'arm', arm],
        ['vm-down', 'vm start', vm && start(view, vm)],
        ['vm-failed', 'vm start', vm && start(view, vm)],
    ];
    return known.flatMap(([its_code, verb, action]) =>
        action && its_code === code && `${command} `.startsWith(`inquest ${verb} `) ? action : [],
    );
}
