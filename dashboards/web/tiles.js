// A tile for each node, with its memory and its VMs. Where room is short, the VMs fold into marks.
/** @import { NodeFacts } from './nodes.js' */
/** @import { View, Vm } from './types.js' */
import { follow_arrows, keep_one_stop } from './arrows.js';
import { attribute, by_id, element, keep, prose, rebuild, say } from './elements.js';
import { mark, tone_of } from './marks.js';
import { node_facts } from './nodes.js';
import { gibibytes, plural, vm_label } from './phrases.js';
import { tally, vm_health } from './vms.js';

const many_nodes = 9;
const filter_from = 9;
const short_list = 4;
const long_name = 19;
const long_list = 40;
export const narrow = matchMedia('(max-width: 40em)');

function make_tile() {
    const vms = element('div', { class: 'vms', role: 'toolbar', 'aria-label': 'VMs' });
    follow_arrows(vms);
    return element(
        'li',
        { class: 'tile' },
        element('h3', {}, element('button', { type: 'button', class: 'node' })),
        element('div', { class: 'memory' }),
        element('details', {}, element('summary', {}), vms),
        element('p', { class: 'why' }),
    );
}

/** @param {NodeFacts} node */
function memory({ room, role }) {
    if (role === 'witness') return 'Witness';
    const bar = element('span', { class: 'bar' });
    if (!room) return [bar, 'Memory not reported'];
    const used = room.memory_mib - room.memory_free_mib;
    bar.style.setProperty('--share', used / room.memory_mib);
    return [bar, `${gibibytes(used)} of ${gibibytes(room.memory_mib)} GiB RAM`];
}

/** @type {(button: HTMLElement, vm: Vm, health: string) => void} */
function show_vm(button, vm, health) {
    const has_id = vm_label(vm) !== vm.name;
    const text = [
        vm.name,
        has_id && vm.guest_name,
        vm.state,
        health !== vm.state && 'with a problem',
        vm.moving_to && `and moving to ${vm.moving_to}`,
    ]
        .filter(Boolean)
        .join(' ');
    attribute(button, 'data-open', `vm ${vm.name}`);
    attribute(button, 'data-tone', tone_of(health));
    attribute(button, 'aria-label', text);
    attribute(button, 'title', text);
    button.toggleAttribute('data-wide', vm_label(vm).length > long_name);
    rebuild(button, text, () => [
        mark(health),
        has_id && element('span', { class: 'why' }, `${vm.name} `),
        element('span', { class: 'name' }, has_id ? vm.guest_name : vm.name),
        vm.moving_to && element('span', { class: 'why' }, '→'),
    ]);
}

/** @type {(details: HTMLElement, vms: Vm[], view: View, filter: string) => void} */
function show_vms(details, vms, { items }, filter) {
    const [summary, list] = /** @type {HTMLElement[]} */ ([...details.children]);
    const marks = vms.map((vm) => vm_health(vm, items));
    details.hidden = vms.length === 0;
    details.toggleAttribute('data-long', vms.length > short_list);
    // A person's choice holds until the filter or the room changes.
    const is_open = Boolean(filter) || vms.length <= (narrow.matches ? short_list : long_list);
    const fold = `${is_open} ${filter}`;
    if (details.dataset.fold !== fold) details.toggleAttribute('open', is_open);
    attribute(details, 'data-fold', fold);
    rebuild(summary, marks, () => [
        element('span', { class: 'tally' }, tally(vms)),
        element(
            'span',
            { class: 'dots' },
            marks.map((word) => word !== 'unknown' && mark(word)),
        ),
    ]);
    const make = () => element('button', { type: 'button', class: 'vm', tabindex: -1 });
    /** @type {(button: HTMLElement, vm: Vm) => void} */
    const update = (button, vm) => show_vm(button, vm, marks[vms.indexOf(vm)]);
    keep(list, vms, (/** @type {Vm} */ vm) => vm.name, make, update);
    keep_one_stop(list);
}

/** @param {NodeFacts} node */
const remarks = ({ vms, role, room, problem }) =>
    [
        vms.length === 0 && role !== 'witness' && 'No guarded VM',
        room?.unguarded_vms && plural(room.unguarded_vms, 'unguarded VM'),
        !narrow.matches && problem,
    ]
        .filter(Boolean)
        .join(' · ');

/** @type {(tile: HTMLElement, node: NodeFacts) => void} */
function show_node(tile, node) {
    const [head, gauge, , foot] = tile.children;
    const { name, state, health, role, room } = node;
    attribute(tile, 'data-tone', tone_of(health));
    attribute(head.children[0], 'data-open', `node ${name}`);
    rebuild(head.children[0], [state, health], () => [
        mark(health),
        element('b', {}, name),
        ' ',
        element('span', { class: 'verdict' }, node.problem ? health : state),
    ]);
    rebuild(gauge, [room, role], () => memory(node));
    rebuild(foot, remarks(node), () => prose(remarks(node)));
}

/** @param {View} view */
export function show_tiles(view) {
    const input = /** @type {HTMLInputElement} */ (by_id('vm-filter'));
    const filter = input.value.trim().toLowerCase();
    input.hidden = view.vms.length < filter_from && !filter;
    /** @param {Vm} vm */
    const matches = (vm) =>
        `${vm_label(vm)} ${vm.state} ${vm.owner ?? ''}`.toLowerCase().includes(filter);
    say(by_id('found'), filter && `${view.vms.filter(matches).length} of ${view.vms.length} match`);

    // Most names fit their column; the longest ones wrap.
    const lengths = view.vms.map((vm) => vm_label(vm).length).sort((a, b) => a - b);
    by_id('nodes').style.setProperty('--letters', lengths[Math.floor(lengths.length * 0.75)] ?? 0);

    const nodes = node_facts(view);
    /** @param {NodeFacts} node */
    const rank = (node) => ['bad', 'warn', 'faint', 'good'].indexOf(tone_of(node.health));
    if (nodes.length >= many_nodes) nodes.sort((a, b) => rank(a) - rank(b));
    /** @type {(tile: HTMLElement, node: NodeFacts) => void} */
    const update = (tile, node) => {
        show_node(tile, node);
        show_vms(
            /** @type {HTMLElement} */ (tile.children[2]),
            node.vms.filter(matches),
            view,
            filter,
        );
    };
    keep(
        by_id('node-list'),
        nodes,
        (/** @type {NodeFacts} */ node) => node.name,
        make_tile,
        update,
    );

    const homeless = view.vms
        .filter((vm) => !nodes.some(({ name }) => name === vm.owner))
        .filter(matches);
    const place = by_id('homeless');
    place.hidden = homeless.length === 0;
    const details = place.querySelector('details') ?? place.appendChild(make_tile().children[2]);
    show_vms(details, homeless, view, filter);
}
