// The parts of each path (bond, ports, cable, switch, the peers' cables) and which of them is at
// fault. Pure. A node knows only its own bonds and ports; the matrix locates all other faults.
import { hearing } from './hearing.js';
import { listed, plain } from './phrases.js';

/**
 * @typedef {'yes' | 'partly' | 'no' | 'unknown' | 'off'} Health a word of marks.js
 * @typedef {{name: string, good: boolean, in_use: boolean, reason: string}} Leg
 * @typedef {{name: string, kind: string, carrier: boolean}} Link
 * @typedef {{good: boolean, interface: string, address: string, links?: Link[],
 *     bond?: {name: string, legs: Leg[]}, hca?: {device: string, port: number, up: boolean}}} Local
 * @typedef {{name: string, kind: string, fate: string, off: boolean, local: Local,
 *     peers: {name: string, detour?: string}[]}} Path
 * @typedef {{paths: string[], peers: string[], port: string, what: string, remedy: string}} Warning
 * @typedef {{paths: Path[], warnings?: Warning[]}} Paths
 * @typedef {{node: string, isolated: boolean, peers: {name: string, verdict: string}[],
 *     matrix: {faults: string[]}}} Status
 * @typedef {{name: string, label: string, health: Health, bond: string, standby: boolean}} Port
 * @typedef {{name: string, fate: string, ports: string[], health: Health,
 *     cables: Record<string, Health>}} Rail a path: its switch, and each node's cable to it
 * @typedef {{path: string, over: string}} Detour
 * @typedef {{name: string, word: string, cables: Health[], detours: Detour[]}} Row
 * @typedef {{health: Health, text: string}} Note
 * @typedef {{node: string, word: string, ports: Port[], rails: Rail[], rows: Row[],
 *     notes: Note[]}} Cabling
 * @typedef {{from: string, to: string, works: boolean, no_link: boolean}} Direction
 */

const absent_verdicts = ['lost', 'hung', 'held', 'fenced', 'suspect', 'left'];
const rows_max = 8;

/** @type {(matrix: ReturnType<hearing>, nodes: string[], path: string) => Direction[]} */
function known_directions(matrix, nodes, path) {
    const column = matrix.paths.indexOf(path);
    return nodes.flatMap((to) =>
        nodes.flatMap((from) => {
            const { state, reason } = matrix.cells(to, from)[column] ?? {};
            const works = state === 'fresh' || state === 'late';
            const no_link = reason === 'link-down';
            return works || no_link || state === 'silent' ? [{ from, to, works, no_link }] : [];
        }),
    );
}

/**
 * Silence in one direction alone does not show which end is at fault.
 * @type {(node: string, directions: Direction[]) => Health}
 */
function cable_health(node, directions) {
    const incoming = directions.filter((one) => one.to === node);
    const outgoing = directions.filter((one) => one.from === node);
    const both = [...incoming, ...outgoing];
    if (incoming.some((one) => one.no_link)) return 'no';
    if (both.length === 0 || !directions.some((one) => one.works)) return 'unknown';
    const is_dead = [incoming, outgoing, both].some(
        (side) => side.length > 1 && side.every((one) => !one.works),
    );
    return is_dead ? 'no' : 'yes';
}

/**
 * The switch is marked for what the nodes' cables do not explain.
 * @type {(nodes: string[], directions: Direction[]) => Pick<Rail, 'health' | 'cables'>}
 */
function locate(nodes, directions) {
    const cables = Object.fromEntries(nodes.map((node) => [node, cable_health(node, directions)]));
    const unexplained = directions.some(
        (one) => !one.works && cables[one.from] !== 'no' && cables[one.to] !== 'no',
    );
    if (directions.some((one) => one.works))
        return { health: unexplained ? 'partly' : 'yes', cables };
    const unplugged = nodes.filter((node) => cables[node] === 'no');
    if (!unexplained && unplugged.length < 2) return { health: 'unknown', cables };
    // A switch without power takes the carrier from all cables.
    return { health: 'no', cables: Object.fromEntries(nodes.map((node) => [node, 'unknown'])) };
}

/**
 * Loss from some peers lies on their side. Loss from all of them lies here or in the switch.
 * @type {(rail: Rail, self: string, senders: string[]) => void}
 */
function mark_loss(rail, self, senders) {
    const working = Object.keys(rail.cables).filter((node) => rail.cables[node] === 'yes');
    const lossy = senders.filter((node) => working.includes(node));
    if (lossy.length === 0) return;
    const is_from_all = working.every((node) => node === self || lossy.includes(node));
    if (!is_from_all || lossy.length === 1) for (const node of lossy) rail.cables[node] = 'partly';
    if (!is_from_all) return;
    if (working.includes(self)) rail.cables[self] = 'partly';
    rail.health = 'partly';
}

/** @type {(name: string, up: boolean) => Port} */
const port = (name, up) => ({
    name,
    label: name.replace(' port ', ':'),
    health: up ? 'yes' : 'no',
    bond: '',
    standby: false,
});

/** @type {(path: Path) => Port[]} */
function ports_of({ kind, local }) {
    const { bond, hca, links = [] } = local;
    if (bond?.legs.length) {
        return bond.legs.map((leg) => ({
            ...port(leg.name, leg.good),
            bond: bond.name,
            standby: leg.good && !leg.in_use,
        }));
    }
    if (hca) return [port(`${hca.device} port ${hca.port}`, hca.up)];
    const cards = links.filter((link) => link.kind === 'card');
    const lowest = cards.length > 0 ? cards : links.slice(-1);
    if (lowest.length > 0) return lowest.map((link) => port(link.name, link.carrier));
    if (kind === 'disk' && local.address)
        return [{ ...port(local.address, local.good), label: 'disk' }];
    return local.interface ? [port(local.interface, local.good)] : [];
}

/**
 * Each port once, with the legs of a bond side by side.
 * @type {(paths: Path[], warnings: Warning[]) => Port[]}
 */
function all_ports(paths, warnings) {
    const all = paths.flatMap(ports_of).sort((a, b) => Number(!a.bond) - Number(!b.bond));
    const warned = warnings.map((warning) => warning.port);
    return all
        .filter((one, i) => all.findIndex((other) => other.name === one.name) === i)
        .map((one) =>
            one.health === 'yes' && warned.includes(one.name) ? { ...one, health: 'partly' } : one,
        );
}

/**
 * Puts each path below its ports, and the paths of one switch side by side.
 * @type {(rails: Rail[], ports: Port[]) => Rail[]}
 */
function in_order(rails, ports) {
    const names = ports.map((one) => one.name);
    /** @type {(rail: Rail) => number} */
    const centre = (rail) =>
        rail.ports.length === 0
            ? names.length
            : rail.ports.reduce((sum, name) => sum + names.indexOf(name), 0) / rail.ports.length;
    const sorted = [...rails].sort((a, b) => centre(a) - centre(b));
    const fates = [...new Set(sorted.map((rail) => rail.fate))];
    return fates.flatMap((fate) => sorted.filter((rail) => rail.fate === fate));
}

/**
 * In a large cluster, the nodes without a fault of their own share one row.
 * @type {(rows: Row[]) => Row[]}
 */
function condensed(rows) {
    const model = rows.find(
        (row) => row.word === 'yes' && !row.cables.some((one) => one === 'no' || one === 'partly'),
    );
    if (rows.length <= rows_max || !model) return rows;
    /** @type {(row: Row) => string} */
    const looks = (row) => JSON.stringify([row.word, row.cables, row.detours]);
    const rest = rows.filter((row) => looks(row) !== looks(model));
    const alike = rows.length - rest.length;
    return alike < 2 ? rows : [...rest, { ...model, name: `${alike} nodes` }];
}

/** @type {(paths: Path[], node: string) => Detour[]} */
const detours_to = (paths, node) =>
    paths.flatMap((path) => {
        const over = path.peers.find((peer) => peer.name === node)?.detour;
        return over ? [{ path: path.name, over }] : [];
    });

/** @type {(path: Path) => string[]} */
const detour_notes = ({ name, peers }) =>
    [...new Set(peers.map((peer) => peer.detour).filter(Boolean))].map((over) => {
        const nodes = peers.filter((peer) => peer.detour === over).map((peer) => peer.name);
        return `Traffic to ${listed(nodes)} goes round ${name} over ${over}`;
    });

/** @type {(status: Status, paths: Path[], warnings: Warning[]) => Note[]} */
function notes_of(status, paths, warnings) {
    const legs = paths.flatMap(({ local: { bond } }) =>
        (bond?.legs ?? [])
            .filter((leg) => !leg.good)
            .map((leg) => `${leg.name} of ${bond?.name} is broken: ${leg.reason}`),
    );
    /** @type {(health: Health, text: string) => Note} */
    const note = (health, text) => ({ health, text });
    const missed = status.peers
        .filter((peer) => absent_verdicts.includes(peer.verdict) && peer.verdict !== 'left')
        .map((peer) => peer.name);
    return [
        ...(missed.length > 0 ? [note('no', `No heartbeats from ${listed(missed)}`)] : []),
        ...[...status.matrix.faults, ...new Set(legs)].map((text) => note('no', plain(text))),
        ...paths.flatMap(detour_notes).map((text) => note('partly', text)),
        ...warnings.map((one) => note('partly', `${one.what}; ${one.remedy}`)),
    ];
}

/** @type {(status: Status, reply: Paths) => Cabling} */
export function cabling(status, reply) {
    const matrix = hearing(status);
    const paths = reply.paths.filter((path) => !path.off);
    const warnings = reply.warnings ?? [];
    const peers = status.peers.filter((peer) => matrix.members.includes(peer.name));
    const present = peers.filter((peer) => !absent_verdicts.includes(peer.verdict));
    const nodes = [status.node, ...present.map((peer) => peer.name)];
    const ports = all_ports(paths, warnings);
    const located = paths.map((path) => {
        const rail = {
            name: path.name,
            fate: path.fate || path.name,
            ports: ports_of(path).map((one) => one.name),
            ...locate(nodes, known_directions(matrix, nodes, path.name)),
        };
        // `path.peers` is empty if this node itself is not on the path.
        for (const { name } of path.local.address ? peers : [])
            if (!path.peers.some((peer) => peer.name === name)) rail.cables[name] = 'off';
        for (const warning of warnings)
            if (warning.paths.includes(path.name)) mark_loss(rail, status.node, warning.peers);
        return rail;
    });
    const rails = in_order(located, ports);
    const rows = peers.map((peer) => ({
        name: peer.name,
        word: present.includes(peer) && peer.verdict !== 'unknown' ? 'yes' : peer.verdict,
        cables: rails.map((rail) => rail.cables[peer.name] ?? 'unknown'),
        detours: detours_to(paths, peer.name),
    }));
    return {
        node: status.node,
        word: status.isolated ? 'isolated' : 'yes',
        ports,
        rails,
        rows: condensed(rows),
        notes: notes_of(status, paths, warnings),
    };
}
