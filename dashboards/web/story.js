// Events as sentences. What changes within a moment is told together: of a switch that fails, a
// person wants one line, not one for each pair and path.
import { listed, plain } from './phrases.js';

const together_ms = 2500;

const of_path = {
    fresh: (e) => `${e.observer} hears ${e.peers} on ${e.paths}`,
    late: (e) => `Beats of ${e.peers} are late at ${e.observer} on ${e.paths}`,
    silent: (e) => `${e.observer} no longer hears ${e.peers} on ${e.paths}`,
    blind: (e) => `${e.observer} cannot monitor ${e.peers} on ${e.paths}`,
    frozen: (e) => `The RDMA counter of ${e.peers} has stopped on ${e.paths}`,
};

/// `from` and `to` of such an event are "boot.run" of the peer's daemon.
const is_new_run = (e) => e.event === 'member' && /^\d+\.\d+$/.test(e.to);

function new_run({ observer, peers, from, to }) {
    if (from === 'never-heard') return `${observer} hears ${peers}`;
    const is_same_boot = parseInt(from) === parseInt(to);
    return is_same_boot ? `inquestd on ${peers} has restarted` : `${peers} has booted`;
}

const of_kind = {
    path: (e) => of_path[e.to]?.(e),
    verdict: (e) =>
        e.to === 'left' ? `${e.peers} left` : `${e.peers} ${e.is_one ? 'is' : 'are'} ${e.to}`,
    stall: (e) => `${e.observer} woke late`,
    member: (e) =>
        is_new_run(e) ? new_run(e) : `${e.peers}: ${e.from ? `${e.from} → ` : ''}${e.to}`,
    'would-have-failed-over': (e) => `An armed cluster would have condemned ${e.peers} now`,
    'calls-for-condemnation': (e) => `${e.observer} calls for the condemnation of ${e.peers}`,
    coordinator: (e) => (e.to && e.to !== 'none' ? `${e.to} is the coordinator` : 'No coordinator'),
    agreed: (e) => (e.to === 'accepted' ? e.reason : `Request ${e.to}`),
    lease: (e) =>
        e.to === 'ended' ? `${e.observer} has lost its lease` : `${e.observer} holds a lease`,
    watchdog: (e) => `The watchdog of ${e.observer} is ${e.to}`,
    space: (e) => `Disk space for the ledger of ${e.observer}: ${e.to}`,
    configuration: (e) => `${e.observer} applied a new configuration`,
    fencing: (e) =>
        e.to === 'ready' ? `${e.peers} can be fenced` : `Fencing of ${e.peers}: ${e.to}`,
    leg: (e) =>
        `${e.leg ?? 'A leg'} of ${e.bond ?? 'a bond'} on ${e.observer} is ${e.to.replaceAll('-', ' ')}`,
    detour: (e) =>
        e.to === 'none'
            ? `${e.observer} ends its detour round ${e.paths} to ${e.peers}`
            : `${e.observer} goes round ${e.paths} to ${e.peers} over ${e.to}`,
    flapping: (e) => `${e.peers} on ${e.paths}: ${e.to}`,
    'path-health': (e) => (e.to === 'warning' ? 'Path warning' : 'Path warning ended'),
    downtime: (e) => e.reason,
    panic: (e) => `The kernel of ${e.peers} has announced a panic`,
    'last-words': (e) => `Last report from ${e.peers}`,
    vm: (e) =>
        e.to === 'none' ? `A finding on ${e.peers} has ended` : `A VM on ${e.peers} is at risk`,
};

const words_for_marks = {
    lease: (e) => (e.to === 'ended' ? 'lost' : 'alive'),
    watchdog: (e) => (e.to === 'starved' ? 'lost' : 'alive'),
    leg: (e) => ({ broken: 'lost', good: 'alive' })[e.to] ?? 'note',
    path: (e) => e.to,
    'path-health': (e) => (e.to === 'warning' ? 'partly' : 'note'),
    panic: () => 'lost',
    verdict: (e) => e.to,
    fencing: (e) => e.to,
};

const is_same_change = (one, other) =>
    one.event === other.event &&
    one.to === other.to &&
    one.observer === other.observer &&
    Math.abs(one.at - other.at) < together_ms;

/// Joins each item to an earlier one that `fits`, if there is one among the last.
function joined(items, fits, join) {
    const all = [];
    for (const item of items) {
        const earlier = all
            .slice(-24)
            .findLast((one) => is_same_change(one, item) && fits(one, item));
        if (earlier) join(earlier, item);
        else all.push(item);
    }
    return all;
}

/// A VM's XML reaches the ledger in pieces, which are no news.
const is_news = (event) => event.entry !== 'definition-part';

/// Whoever is late and then silent was only on the way there.
const without_passing = (events) =>
    events.filter(
        (event, i) =>
            event.event !== 'path' ||
            event.to !== 'late' ||
            !events
                .slice(i + 1, i + 200)
                .some(
                    (next) =>
                        next.event === 'path' &&
                        next.peer === event.peer &&
                        next.path === event.path &&
                        next.observer === event.observer &&
                        next.at - event.at < together_ms,
                ),
    );

function by_paths(events) {
    const items = events.map((event) => ({ ...event, peers: [event.peer], paths: [event.path] }));
    return joined(
        items,
        (one, other) => one.event === 'path' && one.peer === other.peer,
        (one, other) => {
            if (!one.paths.includes(other.path)) one.paths.push(other.path);
            one.reason ||= other.reason;
        },
    );
}

function by_peers(items) {
    const fits = (one, other) =>
        ['path', 'verdict', 'detour'].includes(one.event) &&
        one.reason === other.reason &&
        String(one.paths) === String(other.paths);
    return joined(items, fits, (one, other) => {
        if (!one.peers.includes(other.peer)) one.peers.push(other.peer);
    });
}

/// [{at, word, text, reason}], oldest first.
export function story(events) {
    const timed = events.filter(is_news).map((event) => ({ ...event, at: Date.parse(event.time) }));
    return by_peers(by_paths(without_passing(timed))).map((item) => {
        const told = {
            ...item,
            is_one: item.peers.length === 1,
            peers: listed(item.peers),
            paths: listed(item.paths),
        };
        const text = of_kind[item.event]?.(told) || `${item.event}: ${told.peers} ${item.to}`;
        return {
            at: item.at,
            text: plain(text),
            word: words_for_marks[item.event]?.(item) ?? 'note',
            reason: text === item.reason || is_new_run(item) ? '' : plain(item.reason),
        };
    });
}
