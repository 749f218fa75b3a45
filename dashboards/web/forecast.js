// How long each node's VMs would be down after each fault, why, and what would help most.
import { element, prose, rebuild, say } from './elements.js';
import { capital, listed, sentence } from './phrases.js';

/**
 * @typedef {{fault: string, seconds: number | null, why: string}} Outage
 * @typedef {{node: string, down?: boolean, faults: Outage[],
 *     service_faults?: Outage[]}} NodeForecast
 * @typedef {{what: string, nodes: string[], fault: string, seconds_before: number | null,
 *     seconds_after: number}} Advice
 */

const titles = new Map([
    ['power-off', 'host off'],
    ['panic', 'kernel panic'],
    ['hang', 'hang'],
    ['power-and-bmc', 'power and BMC gone'],
]);
const service_titles = new Map([
    ['storage-fails', 'disk reads fail'],
    ['storage-hangs', 'disk reads hang'],
    ['uplink-lost', 'uplink lost'],
    ['guest-hangs', 'guest hangs'],
]);
const advice_max = 3;

/** @param {number | null} seconds */
function time(seconds) {
    if (seconds === null) return 'never';
    return `${seconds < 10 ? seconds.toFixed(1) : Math.round(seconds)}\u00a0s`;
}

/** @type {(node: NodeForecast, fault: string) => Outage} */
const outage_of = (node, fault) =>
    node.faults.find((one) => one.fault === fault) ?? { fault, seconds: null, why: 'not known' };

/**
 * The names of the nodes, by the key that they share.
 * @param {NodeForecast[]} nodes
 * @param {(node: NodeForecast) => string} key_of
 */
function grouped(nodes, key_of) {
    /** @type {Map<string, string[]>} */
    const groups = new Map();
    for (const one of nodes) {
        const key = key_of(one);
        groups.set(key, [...(groups.get(key) ?? []), one.node]);
    }
    return [...groups];
}

/**
 * Nodes with the same times share a row.
 * @param {NodeForecast[]} nodes
 */
function times(nodes) {
    const groups = grouped(nodes, (node) =>
        [...titles.keys()]
            .map((fault) => (node.down ? 'down' : time(outage_of(node, fault).seconds)))
            .join('|'),
    );
    const rows = groups.map(([cells, names]) =>
        element(
            'tr',
            {},
            element('th', { scope: 'row' }, groups.length === 1 ? 'each node' : listed(names)),
            cells
                .split('|')
                .map((cell) => element('td', { class: cell === 'never' && 'tone-bad' }, cell)),
        ),
    );
    const heads = ['node', ...titles.values()].map((one) => element('th', { scope: 'col' }, one));
    return element(
        'table',
        { 'aria-labelledby': 'forecast-title' },
        element('thead', {}, element('tr', {}, heads)),
        element('tbody', {}, rows),
    );
}

/** @param {NodeForecast} node */
const has_one_reason = ({ faults }) => faults.every((one) => one.why === faults[0].why);

/** @param {NodeForecast[]} nodes */
function reasons(nodes) {
    /** @type {(title: string, fault: string, some: NodeForecast[]) => unknown} */
    const entry = (title, fault, some) =>
        some.length > 0 && [
            element('dt', {}, title),
            grouped(some, (node) => outage_of(node, fault).why).map(([why, names]) => {
                const whose = names.length === nodes.length ? '' : `${listed(names)}: `;
                return element('dd', {}, whose, prose(why));
            }),
        ];
    const others = nodes.filter((node) => !has_one_reason(node));
    return element(
        'dl',
        {},
        entry('every fault', 'hang', nodes.filter(has_one_reason)),
        [...titles].map(([fault, title]) => entry(title, fault, others)),
    );
}

/**
 * Only the faults for which a VM has an action.
 * @param {NodeForecast[]} nodes
 */
function service_outages(nodes) {
    const entries = [...service_titles].flatMap(([fault, title]) => {
        /** @param {NodeForecast} node */
        const text_of = (node) => {
            const outage = node.service_faults?.find((one) => one.fault === fault);
            return outage ? `${time(outage.seconds)}; ${outage.why}` : '';
        };
        const rows = grouped(nodes.filter(text_of), text_of).map(([text, names]) =>
            element('dd', {}, names.length === nodes.length ? '' : `${listed(names)}: `, prose(text)),
        );
        return rows.length > 0 ? [element('dt', {}, title), rows] : [];
    });
    const heading = element('h3', {}, 'If a node lives, and its VMs serve nobody');
    return entries.length > 0 && [heading, element('dl', {}, entries)];
}

/**
 * @param {Advice} one
 * @param {NodeForecast[]} nodes
 */
function helps(one, nodes) {
    const where = one.nodes.length === nodes.length ? '' : ` on ${listed(one.nodes)}`;
    const effect =
        `${capital(titles.get(one.fault) ?? one.fault)}${where}: ` +
        `${time(one.seconds_after)} instead of ${time(one.seconds_before)}.`;
    return element(
        'li',
        {},
        prose(sentence(capital(one.what))),
        ' ',
        element('span', { class: 'why' }, effect),
    );
}

/**
 * @param {HTMLElement} section
 * @param {{forecast: NodeForecast[], advice: Advice[]}} guests
 */
export function show_forecast(section, { forecast, advice }) {
    section.hidden = forecast.length === 0;
    if (section.hidden) return;
    const best = advice.slice(0, advice_max);
    const up = forecast.filter((node) => !node.down);
    const which = up.length < forecast.length ? 'another' : 'a';
    say(section.children[0], `If ${which} node fails, its VMs are started elsewhere after`);
    rebuild(section.querySelector('div'), [forecast, best], () => [
        times(forecast),
        reasons(up),
        service_outages(up),
        best.length > 0 && [
            element('h3', {}, 'What would help most'),
            element(
                'ol',
                {},
                best.map((one) => helps(one, up)),
            ),
        ],
    ]);
}
