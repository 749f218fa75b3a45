// What happened: a strip of the last 24 hours with a lane for each node that had trouble, each
// incident with its story, and what else was told.
import { attribute, element, keep, prose, rebuild, say } from './elements.js';
import { mark, tone_of } from './marks.js';
import { capital, clock, length, moment } from './phrases.js';
import { story } from './story.js';

const hour = 3600000;
const day = 24 * hour;
const lanes_max = 8;
const incidents_max = 30;
const story_lines_max = 60;
const other_lines_max = 12;
/// Paths change before the verdict that begins an incident, and after the one that ends it.
const margin = 3000;

/// An incident that cost a VM its service is an outage, whatever the verdicts on the nodes were.
const mark_word = ({ worst, downtime }) => (downtime.length > 0 ? 'down' : worst);

const weight = (incident) => ['good', 'warn', 'faint', 'bad'].indexOf(tone_of(mark_word(incident)));

const percent = (share) => `${(share * 100).toFixed(3)}%`;

function place(node, from, to) {
    node.style.setProperty('left', percent(from));
    node.style.setProperty('width', percent(to - from));
    return node;
}

/// Full hours that carry a label, and the nights between 22 and 6 o'clock.
function scale(begin, share) {
    const first = new Date(begin).setMinutes(0, 0, 0) + hour;
    const hours = Array.from({ length: 24 }, (_, i) => first + i * hour);
    const is_night = (time) => new Date(time).getHours() >= 22 || new Date(time).getHours() < 6;
    return [
        hours
            .filter(is_night)
            .map((time) =>
                place(element('span', { class: 'night' }), share(time), share(time + hour)),
            ),
        hours
            .filter((time) => new Date(time).getHours() % 6 === 0 && share(time) < 0.85)
            .map((time) =>
                place(
                    element('span', { class: 'hour' }, clock(time, 'minutes')),
                    share(time),
                    share(time),
                ),
            ),
    ];
}

/// The fault of a switch is on no node.
const lanes_of = ({ nodes }) => (nodes.length > 0 ? nodes : ['all']);

function lanes(incidents, share, end) {
    const names = [...new Set(incidents.flatMap(lanes_of))].sort((a, b) =>
        a.localeCompare(b, 'en', { numeric: true }),
    );
    const spell = (one) =>
        place(
            element(
                'span',
                { class: `spell tone-${tone_of(mark_word(one))}` },
                mark(mark_word(one)),
            ),
            share(Date.parse(one.begin)),
            share(one.end ? Date.parse(one.end) : end),
        );
    const lane = (name, spells) =>
        element(
            'div',
            { class: 'lane' },
            element('span', { class: 'lane-name' }, name),
            element('span', { class: 'lane-line' }, spells),
        );
    if (names.length === 0) return lane('all', []);
    const worst_last = incidents.toSorted((one, other) => weight(one) - weight(other));
    return names
        .slice(0, lanes_max)
        .map((name) =>
            lane(name, worst_last.filter((one) => lanes_of(one).includes(name)).map(spell)),
        );
}

/// The strip only repeats what the list of incidents says in words.
export function show_strip(strip, incidents, now) {
    const end = Math.ceil(now / 60000) * 60000;
    const begin = end - day;
    const share = (time) => Math.min(1, Math.max(0, (time - begin) / day));
    const recent = incidents.filter((one) => one.end === null || Date.parse(one.end) > begin);
    rebuild(strip, [end, recent], () => [
        element('div', { class: 'scale' }, scale(begin, share)),
        lanes(recent, share, end),
    ]);
}

const story_line = (line) =>
    element(
        'li',
        {},
        element('time', { datetime: new Date(line.at).toISOString() }, clock(line.at)),
        mark(line.word),
        element(
            'span',
            {},
            prose(line.text),
            line.reason ? element('span', { class: 'why' }, ' ', prose(line.reason)) : null,
        ),
    );

function belongs(incident, event) {
    const time = Date.parse(event.time);
    return (
        time >= Date.parse(incident.begin) - margin &&
        (incident.end === null || time <= Date.parse(incident.end) + margin)
    );
}

function told_story(events) {
    const none = 'The page has no events of that time. See `inquest events` on each node.';
    if (events.length === 0) return element('p', { class: 'why' }, prose(none));
    const lines = story(events);
    const earlier = lines.length - story_lines_max;
    return element(
        'ol',
        { class: 'story' },
        element('li', { class: 'more why' }, 'What this node saw itself:'),
        earlier > 0
            ? element(
                  'li',
                  { class: 'more' },
                  prose(`${earlier} earlier ones: \`inquest events\` has them`),
              )
            : null,
        lines.slice(-story_lines_max).map(story_line),
    );
}

/// A headline has many clauses. It begins with the VMs' downtime, if any, and the worst fault.
const gist = ({ headline, downtime }) => headline.split('; ', downtime.length ? 2 : 1).join('; ');

/// One line on the newest incident of the last day. While that lasts, the list tells of it.
export function show_latest(link, [newest], now) {
    link.hidden = !newest?.end || now - Date.parse(newest.end) > day;
    if (!link.hidden) say(link, `${capital(moment(newest.begin, now))}: ${gist(newest)}`);
}

export function show_incidents(list, incidents, events, now) {
    const shown = incidents.slice(0, incidents_max);
    const make = () => element('li', {}, element('details', {}));
    keep(
        list,
        shown,
        (one) => one.id,
        make,
        (item, one) => {
            const its_own = events.filter((event) => belongs(one, event));
            const lasted =
                one.end === null
                    ? 'not over yet'
                    : one.end === one.begin
                      ? 'length unknown'
                      : length(Date.parse(one.end) - Date.parse(one.begin));
            const when = `${moment(one.begin, now)}, ${lasted}`;
            attribute(item, 'data-over', one.end && 'yes');
            rebuild(item.firstElementChild, [one, its_own.length, when], () => [
                element(
                    'summary',
                    { 'data-key': one.id },
                    mark(mark_word(one)),
                    element('b', {}, gist(one)),
                    element('span', { class: 'when' }, when),
                ),
                gist(one) !== one.headline && element('p', {}, one.headline),
                told_story(its_own),
            ]);
        },
    );
}

/// Of the last day, newest first: what belongs to no incident.
export function show_others(section, incidents, events, now) {
    const others = events.filter(
        (event) =>
            now - Date.parse(event.time) < day && !incidents.some((one) => belongs(one, event)),
    );
    section.hidden = others.length === 0;
    const list = section.querySelector('ol');
    rebuild(list, others, () => story(others).slice(-other_lines_max).reverse().map(story_line));
}
