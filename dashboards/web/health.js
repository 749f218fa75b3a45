// Draws the list of `inquest health`: one line, and then each item. It judges nothing.
/** @import { View } from './types.js' */
import { attribute, by_id, element, keep, prose, rebuild, say } from './elements.js';
import { failover_of, failover_parts, forget_failovers } from './failover.js';
import { mark, tone_of } from './marks.js';
import { capital, length, moment, plain, plural, sentence } from './phrases.js';
import { vm_summary } from './vms.js';

/**
 * @typedef {{code: string, severity: string, subject: string, node: string, since: string,
 *     what: string, impact: string, cause: string, remedy: string, command: string,
 *     vms: string[], wait_ms?: number | null}} Finding
 * @typedef {Finding & {effects: Finding[], mute: {person: string, until: string} | null}} Item
 * @typedef {{time: string, state: string, findings: Item[], advice: Item[], muted: Item[]}} List
 */

const effects_max = 5;
const problems_max = 4;
const remarks_max = 2;

/** @type {(list: List | null) => Item[]} */
export const items_of = (list) => (list ? [...list.findings, ...list.advice, ...list.muted] : []);

/** @param {Finding} item */
export const item_name = ({ code, subject }) => (subject ? `${code} ${subject}` : code);

/** @param {List | null} list */
export function headline(list) {
    if (!list) return 'Health is not known';
    const starting = list.advice.filter(({ code }) => code === 'vm-starting').length;
    if (list.state === 'ok') return starting ? `Starting ${plural(starting, 'VM')}` : 'Healthy';
    const state = list.state === 'critical' ? 'Critical' : 'Warning';
    return `${state}: ${plural(list.findings.length, 'problem')}`;
}

/** @type {(list: List | null, view: View | null) => string} */
function aside(list, view) {
    if (!list) return 'No current list has arrived. Look from another node.';
    return view && !view.is_silent ? vm_summary(view.vms) : '';
}

/**
 * The impact has already said what becomes of the item's VMs.
 * @param {Item} item
 */
function effects_text({ effects, impact, vms }) {
    const all = effects
        .filter((one) => one.severity !== 'advice')
        .filter((one) => !(impact && one.vms.some((name) => vms.includes(name))))
        .map((one) => one.what);
    const more = all.length > effects_max ? `; and ${all.length - effects_max} more` : '';
    return all.slice(0, effects_max).join('; ') + more;
}

/** @type {(item: Item, now: number) => string} */
function standing({ severity, since, mute }, now) {
    const age = `${severity} for ${length(Math.floor((now - Date.parse(since)) / 1000) * 1000)}`;
    return mute ? `muted by ${mute.person}, ends ${moment(mute.until, now)}; ${age}` : age;
}

/**
 * A cause that only repeats words of the title and the remedy is left out.
 * @param {Item} item
 */
function has_new_cause({ what, cause, remedy }) {
    const words = (/** @type {string} */ text) => text.match(/[^\s(),;:.]+/g) ?? [];
    const said = new Set(words(`${what} ${remedy}`));
    return [...words(cause)].some((word) => !said.has(word));
}

const make_row = () =>
    element(
        'li',
        {},
        element('details', {}, element('summary', {}), element('dl', { class: 'terms' })),
        element('p', { class: 'impact' }),
        element('div', { class: 'failover' }),
        element('p', { class: 'cause' }),
        element('p', { class: 'remedy' }),
    );

/**
 * The parts change separately, so that a countdown keeps a selected command selected.
 * @type {(row: HTMLElement, item: Item, now: number, view: View | null) => void}
 */
function show_item(row, item, now, view) {
    const [details, impact, steps, cause, remedy] = row.children;
    const [summary, terms] = details.children;
    const word = item.mute ? 'muted' : item.severity;
    attribute(row, 'data-tone', tone_of(word));
    const note = standing(item, now);
    rebuild(summary, [item.what, note], () => [
        mark(word),
        element('b', {}, prose(item.what.replace(/^(the|an?|no|two) /, capital))),
        ' ',
        element('span', { class: 'role' }, note),
    ]);
    const effects = sentence(effects_text(item));
    rebuild(terms, effects, () => [
        effects && [element('dt', {}, 'Effects'), element('dd', {}, prose(effects))],
        element('dt', {}, 'Code'),
        element('dd', {}, element('code', {}, item_name(item))),
    ]);
    const failover = view && failover_of(item, view);
    rebuild(steps, failover, () => failover && failover_parts(failover));
    rebuild(impact, item.impact, () => prose(item.impact));
    const label = failover && item.code !== 'node-lost' ? 'Fencing' : 'Cause';
    const reason = has_new_cause(item) ? `${label}: ${sentence(plain(item.cause))}` : '';
    rebuild(cause, reason, () => prose(reason));
    rebuild(remedy, item.remedy, () => prose(item.remedy));
}

/**
 * The items to show. A long list must not push the nodes off the screen, so a button has its rest.
 * @type {(list: List | null, button: HTMLElement) => Item[]}
 */
function fold(list, button) {
    const { findings = [], advice = [], muted = [] } = list ?? {};
    const problems = findings.slice(problems_max);
    const is_long = problems.length > 0 || advice.length + muted.length > remarks_max;
    const is_folded = is_long && button.getAttribute('aria-expanded') !== 'true';
    const rest = [
        problems.length > 0 && plural(problems.length, 'more problem'),
        advice.length > 0 && plural(advice.length, 'note'),
        muted.length > 0 && `${muted.length} muted`,
    ];
    button.hidden = !is_long;
    say(button, is_folded ? `Show ${rest.filter(Boolean).join(', ')}` : 'Show less');
    return is_folded ? findings.slice(0, problems_max) : items_of(list);
}

/** @type {(list: List | null, view: View | null) => void} */
export function show_health(list, view) {
    rebuild(by_id('health-line'), [headline(list), aside(list, view)], () => [
        element('strong', {}, mark(list?.state), headline(list)),
        ' ',
        element('span', {}, aside(list, view)),
    ]);
    if (view) forget_failovers(view);
    /** @type {(row: HTMLElement, item: Item) => void} */
    const update = (row, item) => show_item(row, item, Date.parse(list?.time ?? ''), view);
    keep(by_id('items'), fold(list, by_id('rest')), item_name, make_row, update);
}
