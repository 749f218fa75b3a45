// Puts the page together: news comes in, and each part of the page shows what concerns it.
import { cabling } from './cabling.js';
import { follow_charts, show_present } from './charts.js';
import { show_diagram } from './diagram.js';
import { by_id, say } from './elements.js';
import { Panel } from './explanation.js';
import { show_facts } from './facts.js';
import { show_forecast } from './forecast.js';
import { headline, items_of, show_health } from './health.js';
import { History } from './history.js';
import { Matrix } from './matrix.js';
import { News } from './news.js';
import { show_incidents, show_latest, show_others, show_strip } from './past.js';
import { clock, length } from './phrases.js';
import { show_selection } from './selection.js';
import { offer_tabs } from './tabs.js';
import { offer_themes } from './theme.js';
import { narrow, show_tiles } from './tiles.js';
import { whole_guests } from './told.js';
import { shown_vms } from './vms.js';

// inquest-webd waits 5 s for an inquestd that hangs.
const list_expires_ms = 12000;

const known = { status: null, paths: null, vms: null, health: null, health_at: 0, ahead_ms: 0 };
const panel = new Panel(by_id('panel'));
const matrix = new Matrix(by_id('matrix'), by_id('legend'), (listener, speaker) => {
    panel.pair(listener, speaker);
    show_first_screen();
});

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

function current_view() {
    if (known.status === null) return null;
    const { vms, rooms } = whole_guests(known.vms, known.status);
    return {
        status: known.status,
        vms: shown_vms(vms),
        rooms,
        items: items_of(known.health),
        incidents: week.incidents ?? [],
        is_silent: news.silent_ms() !== null,
        selected: panel.selected,
    };
}

function show_first_screen() {
    if (!known.health && !known.status && news.silent_ms() === null) return;
    const [list, view] = [current_list(), current_view()];
    show_health(list, view);
    show_silence();
    document.title = `${headline(list)} – ${known.status?.cluster ?? 'Inquest'}`;
    const facts = view && show_selection(by_id('selection'), view);
    panel.follow({ ...known, facts });
    if (!view) return;
    show_facts(by_id('facts'), view, week.incidents);
    show_tiles(view);
    for (const observer of observers) observer(view);
}

/// `data-open` is "node n1", "vm web" or "tab network". A link in a text has "any n1".
function follow_link({ target }) {
    const [, kind, name] = target.closest('[data-open]')?.dataset.open.match(/^(\w+) (.*)/s) ?? [];
    if (!kind) return;
    if (kind === 'tab') {
        by_id('panel').close();
        return by_id(`${name}-tab`).click();
    }
    const guess = known.status?.matrix.members.includes(name) ? 'node' : 'vm';
    panel.explain(kind === 'any' ? guess : kind, name);
    show_first_screen();
}

function show_status() {
    const { status } = known;
    say(by_id('cluster'), status.cluster);
    say(by_id('observer'), `${status.armed ? 'armed' : 'observing'} · seen from ${status.node}`);
    say(by_id('version'), `Inquest ${status.version}`);
    const longest = Math.max(...status.matrix.members.map((name) => name.length));
    by_id('network').style.setProperty('--longest', longest);
    by_id('cut-off').hidden = status.quorate;
    matrix.show(status);
    show_forecast(by_id('outlook'), whole_guests(known.vms, status));
}

function show_cabling() {
    by_id('cabling').hidden = false;
    show_diagram(by_id('diagram'), by_id('link-faults'), cabling(known.status, known.paths));
    show_present(by_id('charts'), known.paths);
}

function show_past() {
    const { events } = week;
    const incidents = week.incidents ?? [];
    by_id('no-incident').hidden = incidents.length > 0;
    say(by_id('no-incident'), week.incidents ? 'None.' : 'Not known yet.');
    show_latest(by_id('latest'), incidents, now());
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
}

const takers = {
    health: (told) => {
        known.health = told;
        known.health_at = performance.now();
    },
    status: (told) => {
        known.status = told;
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
    if (kind === 'health') return show_first_screen();
    if (known.status === null || kind === 'happening') return;
    document.documentElement.classList.remove('waiting');
    if (kind === 'paths') show_cabling();
    else show_status();
    show_first_screen();
}

if (by_id('themes')) offer_themes(by_id('themes'));
follow_charts(by_id('charts'), () => known.paths);
const week = new History(show_past);
const news = new News(take);
setInterval(show_first_screen, 1000);
offer_tabs(by_id('tabs'));
document.addEventListener('click', follow_link);
document.querySelector('.skip')?.addEventListener('click', (event) => {
    event.preventDefault(); // the address keeps naming the tab
    by_id('nodes').focus();
});
narrow.addEventListener('change', show_first_screen);
by_id('vm-filter').addEventListener('input', show_first_screen);
by_id('rest').addEventListener('click', ({ target }) => {
    target.ariaExpanded = String(target.ariaExpanded !== 'true');
    show_first_screen();
});
