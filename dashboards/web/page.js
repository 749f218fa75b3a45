// Puts the page together: news comes in, and each part of the page shows what concerns it.
import { could_fail_over, happened, reachable, with_warnings } from './answers.js';
import { cabling } from './cabling.js';
import { follow_charts } from './charts.js';
import { show_diagram } from './diagram.js';
import { attribute, element, prose, rebuild, say } from './elements.js';
import { Panel } from './explanation.js';
import { show_facts } from './facts.js';
import { show_forecast } from './forecast.js';
import { History } from './history.js';
import { mark, tone_of } from './marks.js';
import { Matrix } from './matrix.js';
import { News } from './news.js';
import { Nodes } from './nodes.js';
import { show_incidents, show_others, show_strip } from './past.js';
import { clock, length } from './phrases.js';
import { offer_themes } from './theme.js';
import { whole_guests, whole_status } from './told.js';

const more_max = 3;
const by_id = (id) => document.getElementById(id);

const known = { status: null, paths: null, vms: null, ahead_ms: 0 };
const panel = new Panel(by_id('panel'));
const matrix = new Matrix(by_id('matrix'), by_id('legend'), (listener, speaker) =>
    panel.pair(known.status, known.paths, listener, speaker),
);
const nodes = new Nodes(by_id('node-list'), by_id('homeless'), (name) => panel.explain(name));

/** @type {Set<(view: any) => void>} Called after each update, at least once a second. */
export const observers = new Set();

/// By the daemon's clock: the browser's may be wrong.
const now = () => Date.now() + known.ahead_ms;

function show_answer(id, { word, head, text, more = [] }) {
    const place = by_id(id);
    attribute(place.parentElement, 'data-tone', tone_of(word));
    rebuild(place, [word, head, text, more], () => [
        element('p', { class: 'head' }, mark(word), element('strong', {}, head)),
        element('p', {}, prose(text)),
        more.slice(0, more_max).map((one) => element('p', { class: 'more' }, prose(one))),
        more.length > more_max &&
            element('p', { class: 'more' }, `And ${more.length - more_max} more.`),
    ]);
}

/// What was true before the daemon fell silent is no answer any more.
const outdated = (answer) => ({
    word: 'unknown',
    head: 'Not known now.',
    text: `Before ${known.status.node} fell silent: ${answer.head} ${answer.text}`,
});

function show_answers(is_silent) {
    const guests = whole_guests(known.vms, known.status);
    const as_of_now = (answer) => (is_silent ? outdated(answer) : answer);
    const reach = with_warnings(reachable(known.status), known.paths?.warnings ?? []);
    show_answer('answer-reach', as_of_now(reach));
    show_answer('answer-failover', as_of_now(could_fail_over(known.status, guests)));
    const past = happened(week.incidents, now());
    show_answer('answer-past', is_silent ? { ...past, word: 'unknown' } : past);
}

function show_status() {
    const { status } = known;
    document.title = `${status.cluster}: Inquest`;
    say(by_id('cluster'), status.cluster);
    say(by_id('observer'), `seen from ${status.node}`);
    say(by_id('version'), `Inquest ${status.version}`);
    const longest = Math.max(...status.matrix.members.map((name) => name.length));
    by_id('columns').style.setProperty('--longest', longest);
    show_facts(by_id('facts'), status);
    matrix.show(status);
    const guests = whole_guests(known.vms, status);
    nodes.show(status, guests, now());
    show_forecast(by_id('forecast'), guests);
}

function show_cabling() {
    by_id('cabling').hidden = false;
    show_diagram(by_id('diagram'), by_id('link-faults'), cabling(known.status, known.paths));
}

function show_past() {
    const { events } = week;
    const incidents = week.incidents ?? [];
    show_strip(by_id('strip'), incidents, now());
    show_incidents(by_id('incidents'), incidents, events, now());
    show_others(by_id('others'), incidents, events, now());
}

/// The counter runs for the eye; a screen reader hears only that it began and that it is over.
function show_silence() {
    const silent_ms = news.silent_ms();
    if (known.status === null) {
        if (silent_ms !== null) say(by_id('pulse'), 'inquestd does not answer');
        return;
    }
    const { node, time } = known.status;
    const is_silent = silent_ms !== null;
    document.documentElement.classList.toggle('silent', is_silent);
    by_id('silence').hidden = !is_silent;
    say(by_id('announced'), is_silent ? `No news from ${node}.` : '');
    say(
        by_id('pulse'),
        is_silent
            ? `no news for ${length(Math.round(silent_ms / 1000) * 1000)}`
            : `live, ${clock(time)}`,
    );
    say(
        by_id('silence-text'),
        `${node} has said nothing since ${clock(time)}. All below is as it was ` +
            'then. inquestd may have stopped, or the way to it is cut: look from another node.',
    );
    show_answers(is_silent);
    for (const observer of observers) {
        const { vms } = whole_guests(known.vms, known.status);
        observer({ status: known.status, vms, incidents: week.incidents ?? [], is_silent });
    }
}

const takers = {
    status: (told) => {
        known.status = whole_status(told);
        known.ahead_ms = Date.parse(known.status.time) - Date.now();
    },
    paths: (told) => {
        known.paths = told;
    },
    vms: (told) => {
        known.vms = told;
    },
    happening: (told) => week.happened(told),
};

function take(kind, told) {
    takers[kind](told);
    if (known.status === null || kind === 'happening') return;
    document.documentElement.classList.remove('waiting');
    if (kind === 'paths') show_cabling();
    else show_status();
    show_silence();
}

if (by_id('themes')) offer_themes(by_id('themes'));
follow_charts(by_id('charts'));
const week = new History(show_past);
const news = new News(take);
setInterval(show_silence, 1000);
