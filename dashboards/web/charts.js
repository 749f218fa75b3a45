// The round-trip time and loss of each path over the last hour, as inquest-webd has recorded them.
import { drawing, element, say } from './elements.js';
import { asked } from './news.js';
import { length, percent, rtt } from './phrases.js';

/**
 * @typedef {{age_ms: number, rtt_us: number | null, rtt_peer: string, loss: number | null,
 *     loss_peer: string, peers: number, down: number}} Sample
 * @typedef {{name: string, samples: Sample[]}} Series
 * @typedef {{interval_ms: number, length_ms: number, paths: Series[]}} History
 * @typedef {{key: 'rtt_us' | 'loss', peer: 'rtt_peer' | 'loss_peer', title: string,
 *     scale_min: number, text: (value: number) => string}} Measure
 * @typedef {{state: string, rtt_us: number | null, loss: number}} Peer
 * @typedef {{paths: {name: string, peers: Peer[]}[]}} Paths
 */

const refresh_ms = 10000;
const width = 360;
const height = 40;
const quarter_hours = [1, 2, 3].map((i) => `M${(width * i) / 4} 0V${height}`).join('');

/**
 * `scale_min` keeps the noise of a healthy path from filling its chart.
 * @type {Measure[]}
 */
const measures = [
    { key: 'rtt_us', peer: 'rtt_peer', title: 'round trip', scale_min: 500, text: rtt },
    { key: 'loss', peer: 'loss_peer', title: 'loss', scale_min: 0.05, text: percent },
];

/** @type {(history: History, age_ms: number) => number} */
const x_of = (history, age_ms) => width * (1 - age_ms / history.length_ms);

/**
 * The line breaks where nothing was measured.
 * @type {(history: History, samples: Sample[], measure: Measure, top: number) => string}
 */
function line(history, samples, measure, top) {
    const steps = samples.map((sample, i) => {
        const value = sample[measure.key];
        if (value === null) return '';
        const y = height - 2 - ((height - 4) * value) / top;
        const point = `${x_of(history, sample.age_ms)} ${y}`;
        const continues =
            i > 0 &&
            samples[i - 1][measure.key] !== null &&
            samples[i - 1].age_ms - sample.age_ms < 1.9 * history.interval_ms;
        return continues ? `L${point}` : `M${point}h0`;
    });
    return steps.join('');
}

/** @type {(history: History, samples: Sample[]) => string} */
function outages(history, samples) {
    const bars = samples
        .filter((sample) => sample.down > 0)
        .map((sample) => {
            const left = x_of(history, sample.age_ms + history.interval_ms);
            const top = sample.down === sample.peers ? 0 : height * 0.7;
            return `M${left} ${height}V${top}H${x_of(history, sample.age_ms)}V${height}z`;
        });
    return bars.join('');
}

/** @type {(history: History, series: Series, measure: Measure) => Element} */
function chart(history, { name, samples }, measure) {
    const peak = Math.max(0, ...samples.map((sample) => sample[measure.key] ?? 0));
    const worst = samples.find((sample) => sample[measure.key] === peak)?.[measure.peer];
    const down = samples.filter((sample) => sample.down > 0).at(-1);
    const outage = down ? `last down ${length(down.age_ms)} ago` : 'no outage recorded';
    const top = Math.max(peak, measure.scale_min);
    return element(
        'td',
        { 'data-chart': `${name} ${measure.title}` },
        drawing(
            'svg',
            {
                viewBox: `0 0 ${width} ${height}`,
                preserveAspectRatio: 'none',
                role: 'img',
                'aria-label': `${measure.title} of ${name}; ${outage}`,
            },
            drawing('path', { class: 'outage', d: outages(history, samples) }),
            drawing('path', { class: 'grid', d: quarter_hours }),
            drawing('path', { class: 'curve', d: line(history, samples, measure, top) }),
        ),
        element(
            'p',
            {},
            element('span', {}, peak > 0 && `peak ${measure.text(peak)} (${worst})`),
            element('b', {}),
        ),
    );
}

/** @type {(history: History, paths: Series[]) => Element[]} */
function table(history, paths) {
    const axis = () =>
        element('p', {}, ['1 h ago', 'now'].map((text) => element('span', {}, text)));
    const heads = measures.map((one) => element('th', { scope: 'col' }, one.title, axis()));
    const rows = paths.map((series) =>
        element(
            'tr',
            {},
            element('th', { scope: 'row' }, series.name),
            measures.map((measure) => chart(history, series, measure)),
        ),
    );
    return [
        element('thead', {}, element('tr', {}, element('th', { scope: 'col' }, 'path'), heads)),
        element('tbody', {}, rows),
    ];
}

/**
 * The figure under each chart is live: the last sample may be older than a fault.
 * @type {(section: HTMLElement, live: Paths | null) => void}
 */
export function show_present(section, live) {
    for (const { name, peers } of live?.paths ?? []) {
        // A silent peer keeps its last round trip, and one that is off loses nothing.
        const heard = peers.filter(({ state }) => state === 'fresh' || state === 'late');
        const losing = peers.filter(({ loss }) => loss > 0);
        for (const { key, title, text } of measures) {
            const counted = key === 'loss' ? [...heard, ...losing] : heard;
            const values = counted.flatMap((peer) => peer[key] ?? []);
            const figure = section.querySelector(`[data-chart="${CSS.escape(name)} ${title}"] b`);
            if (figure) say(figure, values.length > 0 ? text(Math.max(...values)) : 'no data');
        }
    }
}

/**
 * Keeps the section up to date. It is hidden while there is no history.
 * @type {(section: HTMLElement, live: () => Paths | null) => Promise<void>}
 */
export async function follow_charts(section, live) {
    setTimeout(() => follow_charts(section, live), refresh_ms);
    /** @type {History | null} */
    const history = await asked('/api/path-history').catch(() => null);
    if (history === null) return; // the page's header reports a server that does not answer
    const paths = history.paths.filter((path) => path.samples.some((one) => one.peers > 0));
    section.hidden = paths.length === 0;
    section.querySelector('table')?.replaceChildren(...table(history, paths));
    show_present(section, live());
}
