// What holds for the whole cluster, and how long this node may go on alone.
import { attribute, element, keep, rebuild } from './elements.js';
import { length, plural } from './phrases.js';

function votes(status) {
    const text = status.voters
        ? `${status.votes_together} of ${status.voters} together, ` +
          `${status.votes_needed} needed`
        : status.quorate
          ? 'enough'
          : 'too few';
    return { name: 'Votes', tone: status.quorate ? 'good' : 'bad', text };
}

function lease(status) {
    const left_ms = status.lease_remaining_ms ?? 0;
    const full_ms = status.lease.length_ms;
    const left = length(Math.round(left_ms / 1000) * 1000);
    return {
        name: `Lease of ${status.node}`,
        tone: left_ms > 0 ? 'good' : 'bad',
        text: left_ms > 0 ? `${left}${full_ms ? ` of ${length(full_ms)}` : ''} left` : 'none',
    };
}

function watchdog({ watchdog: dog }) {
    if (!dog) return null;
    if (!dog.open) return { name: 'Watchdog', tone: 'good', text: dog.trouble || 'not in use' };
    return dog.fed
        ? { name: 'Watchdog', tone: 'good', text: 'fed' }
        : { name: 'Watchdog', tone: 'bad', text: 'not fed: this machine will be reset' };
}

function last_day(incidents, now) {
    const count = incidents.filter(({ end }) => !end || now - Date.parse(end) < 86400000).length;
    return { name: 'Last 24 hours', text: count > 0 ? plural(count, 'incident') : 'no incident' };
}

export function show_facts(list, status, incidents) {
    const facts = [
        votes(status),
        {
            name: 'Coordinator',
            text: status.coordinator ?? 'none',
        },
        lease(status),
        watchdog(status),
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
            attribute(item, 'data-tone', fact.tone);
        },
    );
}
