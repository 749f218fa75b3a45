// What holds for the whole cluster, and how long this node may go on alone.
import { attribute, element, keep, rebuild } from './elements.js';
import { tone_of } from './marks.js';
import { length, plural } from './phrases.js';

const lease_codes = /^(no-lease|node-condemned|node-removed)$/;
const dog_codes = /^watchdog-(not-fed|not-open|no-holder)$/;

/// The list of findings decides the colour of a fact. It begins with its worst item.
function tone({ status, items }, codes) {
    const found = items
        .filter((item) => !item.mute)
        .flatMap((item) => [item, ...item.effects])
        .find((one) => one.node === status.node && codes.test(one.code));
    return tone_of(found?.severity ?? 'ok');
}

function votes({ voters, votes_together, votes_needed, quorate }) {
    if (!voters) return quorate ? 'enough' : 'too few';
    return `${votes_together} of ${voters} together, ${votes_needed} needed`;
}

function lease(status) {
    const left_ms = status.lease_remaining_ms ?? 0;
    const full_ms = status.lease.length_ms;
    const left = length(Math.round(left_ms / 1000) * 1000);
    return left_ms > 0 ? `${left}${full_ms ? ` of ${length(full_ms)}` : ''} left` : 'none';
}

function watchdog({ open, fed, trouble }) {
    if (!open) return trouble || 'not in use';
    return fed ? 'fed' : 'not fed';
}

function last_day(incidents, now) {
    const count = incidents.filter(({ end }) => !end || now - Date.parse(end) < 86400000).length;
    return { name: 'Last 24 hours', text: count > 0 ? plural(count, 'incident') : 'no incident' };
}

export function show_facts(list, view, incidents) {
    const { status } = view;
    const facts = [
        { name: 'Votes', text: votes(status), codes: /^no-quorum$/ },
        { name: 'Coordinator', text: status.coordinator ?? 'none' },
        { name: `Lease of ${status.node}`, text: lease(status), codes: lease_codes },
        status.watchdog && { name: 'Watchdog', text: watchdog(status.watchdog), codes: dog_codes },
        incidents && last_day(incidents, Date.parse(status.time)),
    ].filter(Boolean);
    const make = () => element('div', {}, element('dt', {}), element('dd', {}));
    keep(
        list,
        facts,
        (fact) => fact.name,
        make,
        (item, fact) => {
            const [term, value] = item.children;
            rebuild(term, fact.name, () => fact.name);
            rebuild(value, fact.text, () => fact.text);
            attribute(item, 'data-tone', fact.codes && tone(view, fact.codes));
        },
    );
}
