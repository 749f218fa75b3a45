// Draws the cabling from the top down: this node with its bonds and ports, the switches, and a row
// for each peer. The list below the picture has the same faults as text.
import { drawing, element, rebuild } from './elements.js';
import { mark, shape_of, shape_parts, tone_of } from './marks.js';
import { sentence } from './phrases.js';

/** @import {Cabling, Detour, Health, Port, Rail, Row} from './cabling.js' */
/** @typedef {{left: number, span: number, port_y: number, switch_y: number}} Frame */

// In units of the picture; its text is 12 high.
const letter = 6.8;
const bold = 1.15;
const box_height = 24;
const switch_height = 42;
const cable_length = 48;
const row_height = 28;
const letters_max = 16;

/** @type {(frame: Frame, index: number, count: number) => number} */
const centre = (frame, index, count) => frame.left + (frame.span * (index + 0.5)) / count;

/** @type {(names: string[]) => number} */
const room_for = (names) =>
    letter * Math.min(letters_max, Math.max(...names.map((name) => name.length))) + 30;

/** @type {(x: number, y: number, text: string, style?: string) => Element} */
function label(x, y, text, style = '') {
    const shown = text.length > letters_max ? `${text.slice(0, 7)}…${text.slice(-8)}` : text;
    return drawing('text', { x, y: y + 4, class: style }, shown);
}

/** @type {(x: number, y: number, word: string) => Element} */
const symbol = (x, y, word) =>
    drawing(
        'g',
        { transform: `translate(${x - 8} ${y - 8})`, class: `tone-${tone_of(word)}` },
        shape_parts(shape_of(word)),
    );

/** @type {(x: number, y: number, word: string) => Element[]} */
const joint = (x, y, word) => [drawing('circle', { cx: x, cy: y, r: 10 }), symbol(x, y, word)];

/** @type {(x: number, y: number, word: string, text: string) => Element[]} */
function caption(x, y, word, text) {
    const left = x - (room_for([text]) - 12) / 2;
    return [symbol(left + 8, y, word), label(left + 18, y, text)];
}

/** @type {(x: number, y: number, width: number, height: number) => Element} */
const box = (x, y, width, height) => drawing('rect', { x: x - width / 2, y, width, height, rx: 3 });

/** @type {(d: string, style?: string) => Element} */
const wire = (d, style = '') => drawing('path', { d, class: `wire ${style}` });

/** @type {(name: string, word: string, ...shapes: unknown[]) => Element} */
const part = (name, word, ...shapes) =>
    drawing(
        'g',
        { 'data-part': name, 'data-tone': tone_of(word) },
        drawing('title', {}, name),
        shapes,
    );

/** @type {(members: {health: Health}[]) => Health} */
function combined(members) {
    const known = members.map((one) => one.health).filter((one) => one !== 'unknown');
    return known.every((one) => one === known[0]) ? (known[0] ?? 'unknown') : 'partly';
}

/** @type {(frame: Frame, ports: Port[], name: string) => Element} */
function bond(frame, ports, name) {
    const legs = ports.filter((port) => port.bond === name);
    const x = centre(frame, ports.indexOf(legs[0]) + (legs.length - 1) / 2, ports.length);
    const y = frame.port_y - box_height - 4;
    return part(
        `bond ${name}`,
        combined(legs),
        box(x, y, (frame.span * legs.length) / ports.length - 6, box_height),
        caption(x, y + box_height / 2, combined(legs), name),
    );
}

/** @type {(frame: Frame, cabling: Cabling) => unknown[]} */
function host(frame, { node, word, ports }) {
    const width = frame.left + frame.span + 2;
    const height = frame.port_y + box_height + 5;
    const bonds = new Set(ports.map((port) => port.bond).filter(Boolean));
    return [
        part(
            `node ${node}`,
            word,
            box(1 + width / 2, 1, width, height),
            symbol(13, 1 + height / 2, word),
            label(23, 1 + height / 2, node, 'strong'),
        ),
        [...bonds].map((name) => bond(frame, ports, name)),
        ports.map((port, i) => {
            const x = centre(frame, i, ports.length);
            return part(
                `port ${port.name}`,
                port.health,
                box(x, frame.port_y, frame.span / ports.length - 6, box_height),
                caption(x, frame.port_y + box_height / 2, port.health, port.label),
            );
        }),
    ];
}

/** @type {(frame: Frame, cabling: Cabling, rail: Rail) => Element} */
function own_cables(frame, { node, ports, rails }, rail) {
    const x = centre(frame, rails.indexOf(rail), rails.length);
    const y = frame.switch_y - 14;
    const health = rail.cables[node];
    const wires = ports.map((port, i) => {
        if (!rail.ports.includes(port.name)) return null;
        const is_idle = port.health === 'no' || (port.standby && rail.ports.length > 1);
        const start = `M${centre(frame, i, ports.length)} ${frame.port_y + box_height}`;
        return wire(`${start}v10L${x} ${y}v14`, is_idle ? 'idle' : '');
    });
    const fault = (health === 'no' || health === 'partly') && joint(x, y, health);
    return part(`cable of ${node} on ${rail.name}`, health, wires, fault);
}

/** @type {(frame: Frame, rails: Rail[], fate: string) => Element} */
function network_switch(frame, rails, fate) {
    const own = rails.filter((rail) => rail.fate === fate);
    const first = rails.indexOf(own[0]);
    const x = centre(frame, first + (own.length - 1) / 2, rails.length);
    const y = frame.switch_y;
    return part(
        `switch ${fate}`,
        combined(own),
        box(x, y, (frame.span * own.length) / rails.length - 6, switch_height),
        label(x, y + 12, fate, 'strong centred'),
        own.map((rail, i) =>
            caption(centre(frame, first + i, rails.length), y + 29, rail.health, rail.name),
        ),
    );
}

/** @type {(frame: Frame, index: number) => number} */
const row_y = (frame, index) => frame.switch_y + switch_height + row_height * (index + 0.8);

/**
 * An arrow below a peer's row, from the path that has failed to the one that stands in.
 * @type {(frame: Frame, rails: Rail[], y: number, node: string, detour: Detour) => Element}
 */
function detour_arrow(frame, rails, y, node, { path, over }) {
    const names = rails.map((rail) => rail.name);
    const [from, to] = [path, over].map((name) => centre(frame, names.indexOf(name), rails.length));
    const side = Math.sign(to - from);
    const [start, end] = [from + 10 * side, to - 11 * side];
    const line = `M${start} ${y + 4}q${4 * side} 6 ${12 * side} 6H${end}`;
    const head = `m${-6 * side} -4l${6 * side} 4l${-6 * side} 4`;
    const name = `detour to ${node} from ${path} over ${over}`;
    return part(name, 'partly', wire(line + head, 'detour'));
}

/** @type {(frame: Frame, rails: Rail[], row: Row, y: number) => unknown[]} */
function peer(frame, rails, row, y) {
    return [
        wire(`M${frame.left} ${y}H${centre(frame, rails.length - 1, rails.length)}`, 'guide'),
        part(
            `node ${row.name}`,
            row.word,
            box((frame.left + 1) / 2, y - box_height / 2, frame.left - 1, box_height),
            symbol(13, y, row.word),
            label(23, y, row.name, 'strong'),
        ),
        row.detours.map((detour) => detour_arrow(frame, rails, y, row.name, detour)),
        row.cables.map(
            (health, i) =>
                health !== 'off' &&
                part(
                    `cable of ${row.name} on ${rails[i].name}`,
                    health,
                    joint(centre(frame, i, rails.length), y, health),
                ),
        ),
    ];
}

/** @type {(cabling: Cabling) => Element} */
function picture(cabling) {
    const { node, ports, rails, rows } = cabling;
    const fates = [...new Set(rails.map((rail) => rail.fate))];
    const fate_width = bold * room_for(fates) - 22;
    const port_y = ports.some((port) => port.bond) ? box_height + 11 : 7;
    const frame = {
        left: bold * room_for([node, ...rows.map((row) => row.name)]),
        span: Math.max(
            280,
            rails.length * Math.max(fate_width, room_for(rails.map((one) => one.name))),
            ports.length * room_for(['', ...ports.flatMap((port) => [port.label, port.bond])]),
        ),
        port_y,
        switch_y: port_y + box_height + cable_length,
    };
    const width = frame.left + frame.span + 4;
    const bottom = row_y(frame, rows.length - 1);
    const svg = drawing(
        'svg',
        {
            viewBox: `0 0 ${width} ${bottom + row_height / 2}`,
            role: 'img',
            'aria-label': `The cabling as ${node} sees it; any faults are listed below`,
        },
        host(frame, cabling),
        rails.map((rail, i) => [
            own_cables(frame, cabling, rail),
            wire(`M${centre(frame, i, rails.length)} ${frame.switch_y}V${bottom}`),
        ]),
        fates.map((fate) => network_switch(frame, rails, fate)),
        rows.map((row, i) => peer(frame, rails, row, row_y(frame, i))),
    );
    svg.style.setProperty('--width', width);
    return svg;
}

/** @type {(place: Element, list: Element, cabling: Cabling) => void} */
export function show_diagram(place, list, cabling) {
    rebuild(place, { ...cabling, notes: [] }, () => cabling.rails.length > 0 && picture(cabling));
    rebuild(list, cabling.notes, () =>
        cabling.notes.map((note) => element('li', {}, mark(note.health), sentence(note.text))),
    );
}
