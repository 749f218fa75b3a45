// How long each node's VMs would be down after each fault, why, and what would help most.
import { element, prose, rebuild } from './elements.js';
import { capital, listed, sentence } from './phrases.js';

/**
 * @typedef {{fault: string, seconds: number | null, why: string}} Outage
 * @typedef {{node: string, down?: boolean, faults: Outage[],
 *     service_faults?: Outage[]}} NodeForecast
 * @typedef {{why: string, names: string[], times: number[]}} Row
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
    ['vm-crashes', 'VM crashes'],
]);
const advice_max = 3;

/** @param {number | null} seconds */
function time(seconds) {
    if (seconds === null) return 'never';
    return `${seconds < 10 ? seconds.toFixed(1) : Math.round(seconds)}\u00a0s`;
}

/**
 * Nodes with the same reason share a row, so each sentence is said once.
 * @type {(nodes: NodeForecast[], fault: string) => Row[]}
 */
function rows_of(nodes, fault) {
    /** @type {Map<string, Row>} */
    const rows = new Map();
    for (const { node, faults, service_faults = [] } of nodes) {
        const outage = [...faults, ...service_faults].find((one) => one.fault === fault);
        if (!outage) continue;
        const key = `${outage.seconds === null} ${outage.why}`;
        const row = rows.get(key) ?? { why: outage.why, names: [], times: [] };
        row.names.push(node);
        if (outage.seconds !== null) row.times.push(outage.seconds);
        rows.set(key, row);
    }
    return [...rows.values()];
}

/** @param {number[]} times */
function range(times) {
    if (times.length === 0) return time(null);
    const [least, most] = [time(Math.min(...times)), time(Math.max(...times))];
    return least === most ? most : `${parseFloat(least)}–${most}`;
}

/**
 * Faults with the same rows share them.
 * @type {(heading: string, names: Map<string, string>, nodes: NodeForecast[]) => unknown}
 */
function table(heading, names, nodes) {
    /** @type {Map<string, {faults: string[], rows: Row[]}>} */
    const groups = new Map();
    for (const [fault, title] of names) {
        const rows = rows_of(nodes, fault);
        const key = JSON.stringify(rows);
        groups.set(key, { rows, faults: [...(groups.get(key)?.faults ?? []), title] });
    }
    const lines = [...groups.values()].flatMap(({ faults, rows }) =>
        rows.map(({ why, names: whose, times }, i) =>
            element(
                'tr',
                {},
                i === 0 &&
                    element(
                        'th',
                        { scope: 'row', rowspan: rows.length },
                        capital(faults.join(', ')),
                    ),
                element('td', { class: times.length > 0 ? 'time' : 'time tone-bad' }, range(times)),
                element(
                    'td',
                    { class: 'why' },
                    whose.length < nodes.length && `${listed(whose)}: `,
                    prose(why),
                ),
            ),
        ),
    );
    return lines.length > 0 && [element('h2', {}, heading), element('table', {}, lines)];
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
    const best = advice.slice(0, advice_max);
    // The failure of an empty node in maintenance costs no time.
    const up = forecast.filter(({ down, faults }) => !down && faults[0]?.seconds !== 0);
    const which = forecast.some((node) => node.down) ? 'another' : 'a';
    rebuild(section, [forecast, best], () => [
        element(
            'div',
            { class: 'card' },
            table(`If ${which} node fails, its VMs begin to boot elsewhere after`, titles, up) ||
                'This node has no forecast.',
            table('If a disk, an uplink or a guest fails on a running node', service_titles, up),
            up.length > 0 &&
                element('p', { class: 'key' }, "The guest's own boot comes on top."),
        ),
        best.length > 0 &&
            element(
                'div',
                { class: 'card' },
                element('h2', {}, 'What would help most'),
                element(
                    'ol',
                    {},
                    best.map((one) => helps(one, up)),
                ),
            ),
    ]);
}
