// Draws the list of `inquest health`: one line, and then each item. It judges nothing.
import { attribute, element, keep, prose, rebuild } from './elements.js';
import { mark, tone_of } from './marks.js';
import { length, moment, plural, sentence } from './phrases.js';

/**
 * @typedef {{code: string, severity: string, subject: string, node: string, since: string,
 *     what: string, impact: string, cause: string, remedy: string, command: string,
 *     vms: string[]}} Finding
 * @typedef {Finding & {effects: Finding[], mute: {person: string, until: string} | null}} Item
 * @typedef {{time: string, state: string, findings: Item[], advice: Item[], muted: Item[]}} List
 */

const effects_max = 5;

/** @type {(list: List | null) => Item[]} */
export const items_of = (list) => (list ? [...list.findings, ...list.advice, ...list.muted] : []);

/** @param {Finding} item */
export const item_name = ({ code, subject }) => (subject ? `${code} ${subject}` : code);

/** @param {List | null} list */
export function headline(list) {
    if (!list) return 'Health is not known';
    if (list.state === 'ok') return 'Healthy';
    const state = list.state === 'critical' ? 'Critical' : 'Warning';
    return `${state}: ${plural(list.findings.length, 'problem')}`;
}

/** @param {List | null} list */
function aside(list) {
    if (!list) return 'No current list has arrived. Look from another node.';
    const { advice, muted } = list;
    return [
        advice.length > 0 ? plural(advice.length, 'piece of advice', 'pieces of advice') : [],
        muted.length > 0 ? `${muted.length} muted` : [],
    ]
        .flat()
        .join(', ');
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

const make_row = () =>
    element(
        'li',
        {},
        element('details', {}, element('summary', {}), element('p', {}), element('dl', {})),
    );

/**
 * The parts change separately, so that a countdown keeps a selected command selected.
 * @type {(row: HTMLElement, item: Item, now: number) => void}
 */
function show_item(row, item, now) {
    const details = row.children[0];
    const [summary, impact, lines] = details.children;
    const word = item.mute ? 'muted' : item.severity;
    const tone = tone_of(word);
    if (row.dataset.tone !== tone) details.toggleAttribute('open', tone !== 'faint');
    attribute(row, 'data-tone', tone);
    const note = standing(item, now);
    rebuild(summary, [item.what, note], () => [
        mark(word),
        element('b', {}, prose(item.what)),
        ' ',
        element('span', { class: 'role' }, note),
    ]);
    rebuild(impact, item.impact, () => prose(item.impact));
    const texts = [
        ['Cause', sentence(item.cause)],
        ['Effects', sentence(effects_text(item))],
        ['Remedy', item.remedy],
    ].filter(([, text]) => text);
    rebuild(lines, texts, () => [
        texts.map(([name, text]) => [element('dt', {}, name), element('dd', {}, prose(text))]),
        element('dt', {}, 'Code'),
        element('dd', {}, element('code', {}, item_name(item))),
    ]);
}

/** @type {(section: HTMLElement, list: List | null) => void} */
export function show_health(section, list) {
    const [line, rows] = section.children;
    rebuild(line, [headline(list), aside(list)], () => [
        mark(list?.state),
        element('strong', {}, headline(list)),
        ' ',
        element('span', {}, aside(list)),
    ]);
    /** @type {(row: HTMLElement, item: Item) => void} */
    const update = (row, item) => show_item(row, item, Date.parse(list?.time ?? ''));
    keep(rows, items_of(list), item_name, make_row, update);
}
