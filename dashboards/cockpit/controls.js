// The buttons and the notices.
/** @import { Action, View } from './types.js' */
/** @import { Notice } from './source.js' */
import { attribute, by_id, element, keep, prose, rebuild, say } from '../web/elements.js';
import { item_name } from '../web/health.js';
import { open_action } from './dialog.js';
import { arm, disarm, doctor, members, node_actions } from './node_actions.js';
import { remedy_actions } from './remedies.js';
import { guard, moves_back_to, vm_actions } from './vm_actions.js';

const moves_back_max = 2;

const make_buttons = () => element('div', { class: 'buttons' });

/** @type {(place: Element, actions: Action[]) => void} */
function show_buttons(place, actions) {
    /** @type {(button: HTMLElement, action: Action) => void} */
    const update = (button, action) => {
        say(button, action.label);
        attribute(button, 'aria-label', action.title);
        button.classList.toggle(
            'destructive',
            Boolean(action.is_destructive || action.is_dangerous),
        );
        button.classList.toggle('risky', Boolean(action.is_dangerous));
        button.onclick = () => open_action(action);
    };
    const make = () => element('button', { type: 'button' });
    keep(place, actions, (/** @type {Action} */ action) => action.title, make, update);
}

/** @type {(view: View, can_act: boolean) => void} */
function show_remedies(view, can_act) {
    const items = new Map(view.items.map((item) => [item_name(item), item]));
    for (const row of by_id('items').children) {
        const item = items.get(row.getAttribute('data-item') ?? '');
        const place = row.querySelector('.buttons') ?? row.appendChild(make_buttons());
        show_buttons(place, can_act && item ? remedy_actions(view, item) : []);
    }
}

/** @type {(view: View) => Action[]} */
function selection_actions(view) {
    const vm = view.vms.find(({ name }) => view.selected === `vm ${name}`);
    const node = members(view).find(({ name }) => view.selected === `node ${name}`);
    return (vm && vm_actions(view, vm)) ?? (node && node_actions(node)) ?? [];
}

/** @type {(view: View, is_administrator: boolean) => void} */
export function show_controls(view, is_administrator) {
    const { armed, cluster, node } = view.status;
    const can_act = is_administrator && !view.is_silent;
    show_buttons(by_id('cluster-actions'), [
        ...(can_act ? [guard(view)] : []),
        ...(is_administrator ? [doctor(node)] : []),
        ...(can_act && !armed ? [arm] : []),
    ]);
    show_buttons(by_id('mode-actions'), can_act && armed ? [disarm(cluster)] : []);
    for (const row of by_id('node-list').children) {
        const moves = moves_back_to(view, row.getAttribute('data-item') ?? '');
        const place = row.querySelector('.buttons') ?? row.appendChild(make_buttons());
        show_buttons(place, can_act ? moves.slice(0, moves_back_max) : []);
    }
    show_remedies(view, can_act);
    show_buttons(by_id('selection-actions'), can_act ? selection_actions(view) : []);
}

/** @param {Notice | null} notice */
export function show_notice(notice) {
    const place = by_id('source-notice');
    place.hidden = !notice;
    if (!notice) return;
    const { text, detail, unit } = notice;
    rebuild(place, notice, () => {
        const link = element('button', { class: 'ask' }, `Open ${unit} in Services`);
        link.onclick = () => cockpit.jump(`/system/services#/${unit}.service`);
        const paragraphs = [text, detail].map((one) => one && element('p', {}, prose(one)));
        return [paragraphs, unit && link];
    });
}
