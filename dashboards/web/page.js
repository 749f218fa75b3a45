// Puts the page together: news comes in, and each part of the page shows what concerns it.
import { cabling } from './cabling.js';
import { follow_charts } from './charts.js';
import { show_diagram } from './diagram.js';
import { say } from './elements.js';
import { Panel } from './explanation.js';
import { show_facts } from './facts.js';
import { show_forecast } from './forecast.js';
import { headline, items_of, show_health } from './health.js';
import { History } from './history.js';
import { Matrix } from './matrix.js';
import { News } from './news.js';
import { Nodes } from './nodes.js';
import { show_incidents, show_others, show_strip } from './past.js';
import { clock, length } from './phrases.js';
import { offer_themes } from './theme.js';
import { whole_guests, whole_status } from './told.js';

// inquest-webd waits 5 s for an inquestd that hangs.
const list_expires_ms = 12000;
const by_id = (id) => document.getElementById(id);

const known = { status: null, paths: null, vms: null, health: null, health_at: 0, ahead_ms: 0 };
const panel = new Panel(by_id('panel'));
const matrix = new Matrix(by_id('matrix'), by_id('legend'), (listener, speaker) =>
    panel.pair(known.status, known.paths, listener, speaker),
);
const nodes = new Nodes(by_id('node-list'), by_id('homeless'), (name) => panel.explain(name));

/** @type {Set<(view: any) => void>} Called after each update, at least once a second. */
export const observers = new Set();

/// By the daemon's clock: the browser's may be wrong.
const now = () => Date.now() + known.ahead_ms;

/// What was true before the daemon fell silent is no answer any more.
function current_list() {
    const names_silence = known.health?.findings.some(({ code }) => code === 'daemon-silent');
    if (news.silent_ms() !== null && !names_silence) return null;
    return performance.now() - known.health_at < list_expires_ms ? known.health : null;
}

function show_list() {
    if (!known.health && !known.status && news.silent_ms() === null) return;
    const list = current_list();
    show_health(by_id('health'), list);
    document.title = `${headline(list)} – ${known.status?.cluster ?? 'Inquest'}`;
}

/// The daemon calls the VMs of a lost node `unknown`, and the list says that they are down.
function guests_now() {
    const guests = whole_guests(known.vms, known.status);
    const down = new Set(items_of(known.health).flatMap((item) => (item.impact ? item.vms : [])));
    const shown = (vm) => (known.status.armed && down.has(vm.name) ? { ...vm, state: 'down' } : vm);
    return { ...guests, vms: guests.vms.map(shown) };
}

function show_status() {
    const { status } = known;
    say(by_id('cluster'), status.cluster);
    say(by_id('observer'), `seen from ${status.node}`);
    say(by_id('version'), `Inquest ${status.version}`);
    const longest = Math.max(...status.matrix.members.map((name) => name.length));
    by_id('columns').style.setProperty('--longest', longest);
    show_facts(by_id('facts'), status, week.incidents);
    matrix.show(status);
    const guests = guests_now();
    nodes.show(status, guests, items_of(known.health), now());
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
    show_list();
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
    for (const observer of observers) {
        observer({
            status: known.status,
            vms: guests_now().vms,
            items: items_of(current_list()),
            incidents: week.incidents ?? [],
            is_silent,
        });
    }
}

const takers = {
    health: (told) => {
        known.health = told;
        known.health_at = performance.now();
    },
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
    if (kind === 'health') return show_silence();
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
