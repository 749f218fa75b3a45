// Each state has a shape of its own, so that colour only repeats what the shape says.
import { drawing } from './elements.js';

/// In a box of 16 by 16.
const shapes = {
    good: { fill: 'M8 3a5 5 0 1 0 0 10a5 5 0 0 0 0-10z' },
    some: { fill: 'M8 2.2L14.6 13.6H1.4z' },
    late: { fill: 'M8 3a5 5 0 0 0 0 10z', line: 'M8 3a5 5 0 1 0 0 10a5 5 0 0 0 0-10z' },
    bad: { line: 'M3.4 3.4l9.2 9.2M12.6 3.4l-9.2 9.2', bold: true },
    frozen: { fill: 'M8 1.6L14.4 8L8 14.4L1.6 8z' },
    blind: { line: 'M8 3.2a4.8 4.8 0 1 0 0 9.6a4.8 4.8 0 0 0 0-9.6z' },
    ended: { fill: 'M3.5 3.5h9v9h-9z' },
    done: { line: 'M3 8.5l3.4 3.4L13 4.6' },
    off: { line: 'M4 8h8' },
    note: { fill: 'M8 6a2 2 0 1 0 0 4a2 2 0 0 0 0-4z' },
    unknown: { line: 'M5.4 6a2.7 2.7 0 1 1 3.9 2.4c-.9.45-1.3.9-1.3 1.8M8 12.6v.3' },
};

const of_word = {
    fresh: 'good',
    late: 'late',
    silent: 'bad',
    frozen: 'frozen',
    blind: 'blind',
    off: 'off',
    alive: 'good',
    degraded: 'some',
    suspect: 'some',
    partitioned: 'some',
    lost: 'bad',
    hung: 'frozen',
    isolated: 'blind',
    held: 'bad',
    fenced: 'ended',
    left: 'off',
    maintenance: 'off',
    running: 'good',
    starting: 'late',
    stopping: 'late',
    paused: 'some',
    failed: 'bad',
    vetoed: 'some',
    stopped: 'off',
    waiting: 'blind',
    ready: 'good',
    'later-level': 'some',
    unfenceable: 'bad',
    unplanned: 'off',
    down: 'bad',
    ok: 'good',
    advice: 'note',
    warning: 'some',
    critical: 'bad',
    muted: 'off',
    yes: 'good',
    partly: 'some',
    no: 'bad',
    done: 'done',
    now: 'late',
    stuck: 'bad',
    next: 'blind',
    over: 'ended',
    note: 'note',
};

/// Well, to be looked after, broken, over: what the colour says.
const tones = {
    good: 'good',
    done: 'good',
    some: 'warn',
    late: 'warn',
    bad: 'bad',
    frozen: 'bad',
    blind: 'warn',
    ended: 'faint',
    off: 'faint',
    note: 'faint',
    unknown: 'faint',
};

export const shape_of = (word) => of_word[word] ?? 'unknown';

const tone_exceptions = { isolated: 'bad', next: 'faint' };
export const tone_of = (word) => tone_exceptions[word] ?? tones[shape_of(word)];

export function shape_parts(name) {
    const { fill, line, bold } = shapes[name];
    return [
        fill && drawing('path', { d: fill, class: 'mark-fill' }),
        line && drawing('path', { d: line, class: bold ? 'mark-line mark-bold' : 'mark-line' }),
    ].filter(Boolean);
}

/// Says nothing to a screen reader: the word always stands beside it, or in a label.
export function mark(word) {
    return drawing(
        'svg',
        {
            viewBox: '0 0 16 16',
            class: `mark tone-${tone_of(word)}`,
            'aria-hidden': 'true',
        },
        shape_parts(shape_of(word)),
    );
}
