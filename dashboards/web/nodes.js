// Each node with its verdict, the guarded VMs that run on it, and whether it could be proven off.
// The list of findings decides a node's mark.
import { attribute, element, keep, prose, rebuild } from './elements.js';
import { mark, tone_of } from './marks.js';
import { length, sentence, vm_label } from './phrases.js';

const many = 10;
const present = ['this node', 'alive', 'degraded', 'partitioned'];

/// A node has no verdict on itself.
function own_standing(status) {
    const reason =
        status.trouble ||
        status.cannot_testify ||
        (status.isolated ? 'it receives no heartbeats on any path' : '');
    return {
        name: status.node,
        verdict: status.isolated ? 'isolated' : 'this node',
        reason,
        condemned: status.condemned,
        maintenance: status.maintenance,
        terms: status.terms,
    };
}

const receipts = {
    power_off: 'proven off',
    storage_cut: 'cut off from all storage',
    rebooted: 'it has booted since',
    self_fence_elapsed: 'its lease and its watchdog have run out',
    released: 'it runs no VMs',
    operator: 'confirmed by an operator',
};

function condemned_text({ condemned }) {
    if (!condemned) return '';
    if (condemned.receipt) {
        const by = condemned.receipt === 'power_off' && condemned.switched_by;
        const open = condemned.fencing ? `; ${condemned.fencing}` : '';
        return `fenced: ${receipts[condemned.receipt] ?? condemned.receipt}${by ? ` by ${by}` : ''}${open}`;
    }
    return `condemned${condemned.fencing ? `: ${condemned.fencing}` : ''}`;
}

const remarks = (node) =>
    [
        node.reason,
        condemned_text(node),
        node.maintenance && 'in maintenance',
        node.relayed && 'its heartbeats are relayed',
        node.config_differs && 'its configuration differs',
    ].filter(Boolean);

const fence_words = {
    ready: 'can be fenced',
    unknown: 'fence devices not checked yet',
    unplanned: 'no fence device',
};

/// What the list says of a node's fencing goes before the last probe.
const fence_findings = {
    'node-unfenceable': 'cannot be fenced',
    'false-fence': 'wrong fence device',
    'fence-device-wrong': 'wrong fence device',
    'fence-device-says-off': 'its fence device says off',
    'fence-device-failed': 'a fence device fails',
    'power-cut-no-failover': 'not fenced after a power cut',
};

const word_of = (item) => (item.mute ? 'muted' : item.severity);

/// Null for a node that is away: its item says what becomes of it.
function fence_of(status, node, items) {
    if (!present.includes(node.verdict) || !status.quorate) return null;
    for (const [code, text] of Object.entries(fence_findings)) {
        const is_meant = (one) => one.code === code && one.node === node.name;
        const item = items.find((one) => is_meant(one) || one.effects.some(is_meant));
        if (item) return { word: word_of(item), text };
    }
    const state = status.fenceable.find((one) => one.node === node.name)?.state ?? 'unknown';
    return { word: state, text: fence_words[state] ?? state };
}

/// The list begins with its worst item.
function health_of(node, items) {
    const item = items.find((one) => one.node === node.name && word_of(one) !== 'advice');
    if (item) return word_of(item);
    return present.includes(node.verdict) && !node.maintenance ? 'ok' : 'off';
}

function facts_of(status, node, guests, items, now) {
    const verdict = node.standing === 'invited' ? 'invited' : node.verdict;
    const is_news = verdict !== 'alive' && node.since;
    return {
        name: node.name,
        verdict,
        health: health_of(node, items),
        age: is_news ? length(now - Date.parse(node.since)) : '',
        role: [
            status.coordinator === node.name && 'coordinator',
            node.role === 'witness' && 'witness',
        ]
            .filter(Boolean)
            .join(', '),
        vms: guests.vms
            .filter((vm) => vm.owner === node.name)
            .map(({ name, guest_name, state }) => ({ name, guest_name, state })),
        fence: fence_of(status, node, items),
        remarks: remarks(node),
    };
}

const vm_button = (vm) =>
    element(
        'button',
        {
            type: 'button',
            class: `vm tone-${tone_of(vm.state)}`,
            'data-key': `vm ${vm.name}`,
        },
        mark(vm.state),
        element('span', {}, vm_label(vm)),
        element('span', { class: vm.state === 'running' ? 'unseen' : 'state' }, ` ${vm.state}`),
    );

const node_line = (facts) => [
    element(
        'div',
        { class: 'who' },
        element(
            'button',
            { type: 'button', class: 'node', 'data-key': `node ${facts.name}` },
            mark(facts.health),
            element('b', {}, facts.name),
            ' ',
            element('span', { class: 'verdict' }, facts.verdict),
        ),
        facts.age && element('span', { class: 'role' }, ` for ${facts.age}`),
        facts.role && element('span', { class: 'role' }, ` ${facts.role}`),
    ),
    element(
        'div',
        { class: 'vms' },
        facts.vms.length > 0
            ? facts.vms.map(vm_button)
            : element('span', { class: 'role' }, 'no VM'),
    ),
    element(
        'div',
        { class: 'fence', 'data-fence': facts.fence?.word },
        facts.fence && [mark(facts.fence.word), element('span', {}, facts.fence.text)],
    ),
    facts.remarks.length > 0 &&
        element('p', { class: 'why' }, prose(sentence(facts.remarks.join('; ')))),
];

export class Nodes {
    /// `open(name)` for a node's or a VM's explanation.
    constructor(list, homeless, open) {
        this.list = list;
        this.homeless = homeless;
        for (const root of [list, homeless]) {
            root.addEventListener('click', (event) => {
                const key = event.target.closest('button')?.dataset.key;
                if (key) open(key.slice(key.indexOf(' ') + 1));
            });
        }
    }

    /// Of many nodes, those that are not well stand first.
    show(status, guests, items, now) {
        const peers = new Map(status.peers.map((peer) => [peer.name, peer]));
        const all = status.matrix.members.map((name) =>
            facts_of(status, peers.get(name) ?? own_standing(status), guests, items, now),
        );
        const is_many = all.length > many;
        const is_plain = (facts) => facts.health === 'ok' && facts.remarks.length === 0;
        const rank = (facts) => (is_plain(facts) ? 2 : Number(tone_of(facts.health) !== 'bad'));
        const shown = is_many ? [...all].sort((one, other) => rank(one) - rank(other)) : all;
        attribute(this.list, 'data-many', is_many ? 'yes' : null);
        keep(
            this.list,
            shown,
            (one) => one.name,
            () => element('li', {}, element('div', { class: 'node-line' })),
            (item, one) => {
                attribute(item, 'data-plain', is_plain(one) ? 'yes' : null);
                rebuild(item.firstElementChild, one, () => node_line(one));
            },
        );
        this.show_homeless(guests.vms.filter((vm) => !vm.owner));
    }

    show_homeless(vms) {
        this.homeless.hidden = vms.length === 0;
        rebuild(
            this.homeless,
            vms.map((vm) => [vm_label(vm), vm.state, vm.why]),
            () => [
                element('h3', {}, 'On no node'),
                element(
                    'ul',
                    {},
                    vms.map((vm) =>
                        element(
                            'li',
                            {},
                            vm_button(vm),
                            vm.why ? element('span', { class: 'why' }, prose(vm.why)) : null,
                        ),
                    ),
                ),
            ],
        );
    }
}
