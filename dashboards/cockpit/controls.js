// The buttons, the list of VMs and the notices.
/** @import { Action, View, Vm } from './types.js' */
/** @import { Notice } from './source.js' */
import { attribute, element, keep, prose, rebuild, say } from '../web/elements.js';
import { item_name } from '../web/health.js';
import { mark } from '../web/marks.js';
import { vm_label } from '../web/phrases.js';
import { open_action } from './dialog.js';
import { by_id } from './layout.js';
import { arm, disarm, doctor, members, node_actions } from './node_actions.js';
import { remedy_actions } from './remedies.js';
import { guard, vm_actions } from './vm_actions.js';

const filter_from = 8;

const make_buttons = () => element('div', { class: 'buttons' });
const make_row = () => element('li', {}, element('div', {}), make_buttons());

/** @type {(place: Element, actions: Action[]) => void} */
function show_buttons(place, actions) {
    /** @type {(button: HTMLElement, action: Action) => void} */
    const update = (button, action) => {
        say(button, action.label);
        attribute(button, 'aria-label', action.title);
        button.classList.toggle('danger', Boolean(action.is_dangerous));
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
        const place = row.querySelector('.buttons') ?? row.children[0].appendChild(make_buttons());
        show_buttons(place, can_act && item ? remedy_actions(view, item) : []);
    }
}

/** @param {Vm} vm */
const vm_state = ({ state, owner }) => (owner ? `${state} on ${owner}` : state);

/** @type {(view: View, can_act: boolean) => void} */
function show_vms(view, can_act) {
    const filter = /** @type {HTMLInputElement} */ (by_id('vm-filter'));
    filter.hidden = view.vms.length < filter_from && !filter.value;
    filter.oninput = () => show_vms(view, can_act);
    const shown = view.vms
        .filter((vm) =>
            `${vm_label(vm)} ${vm_state(vm)}`.toLowerCase().includes(filter.value.toLowerCase()),
        )
        .sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
    /** @type {(row: HTMLElement, vm: Vm) => void} */
    const update = (row, vm) => {
        rebuild(row.children[0], [vm_label(vm), vm_state(vm), vm.why], () => [
            mark(vm.state),
            element('b', {}, vm_label(vm)),
            ` ${vm_state(vm)}`,
            vm.why && element('p', { class: 'why' }, prose(vm.why)),
        ]);
        show_buttons(row.children[1], can_act ? vm_actions(view, vm) : []);
    };
    keep(by_id('vm-list'), shown, (/** @type {Vm} */ vm) => vm.name, make_row, update);
    by_id('no-vm').hidden = shown.length > 0;
    say(by_id('no-vm'), filter.value ? 'No VM matches.' : 'No VM is guarded yet.');
}

/** @type {(view: View, is_administrator: boolean) => void} */
export function show_controls(view, is_administrator) {
    const { armed, cluster, node } = view.status;
    const can_act = is_administrator && !view.is_silent;
    show_buttons(by_id('cluster-actions'), [
        ...(can_act ? [guard(view), armed ? disarm(cluster) : arm] : []),
        ...(is_administrator ? [doctor(node)] : []),
    ]);
    const nodes = members(view);
    for (const row of by_id('node-list').children) {
        const member = nodes.find(({ name }) => name === row.getAttribute('data-item'));
        const place = row.querySelector('.buttons') ?? row.appendChild(make_buttons());
        show_buttons(place, can_act && member ? node_actions(member) : []);
    }
    show_remedies(view, can_act);
    show_vms(view, can_act);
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
