// The three questions that a person has who looks once, answered from what the daemon says. Pure:
// each answer is {word, head, text, more}; `word` picks the mark and the colour.
import { digest, hearing } from './hearing.js';
import { capital, length, listed, moment, plural, sentence } from './phrases.js';

const gone_verdicts = ['lost', 'hung', 'held', 'fenced', 'suspect'];
const is_gone = (peer) => gone_verdicts.includes(peer.verdict) && peer.standing !== 'invited';

/// "n2 and n3 are lost"
function named_gone(gone) {
    const verdicts = [...new Set(gone.map((peer) => peer.verdict))];
    return listed(
        verdicts.map((verdict) => {
            const names = gone.filter((peer) => peer.verdict === verdict).map((peer) => peer.name);
            return `${listed(names)} ${names.length === 1 ? 'is' : 'are'} ${verdict}`;
        }),
    );
}

function all_pairs(picture, members) {
    return members.flatMap((listener) =>
        members
            .filter((speaker) => speaker !== listener)
            .map((speaker) => ({ listener, speaker, cells: picture.cells(listener, speaker) })),
    );
}

const is_heard = (pair) => pair.cells.some((cell) => ['fresh', 'late'].includes(cell.state));

function all_well(members, paths) {
    if (members.length === 1) {
        return {
            word: 'unknown',
            head: 'There is one node.',
            text: 'Add another with `inquest invite`.',
        };
    }
    const who = members.length === 2 ? 'Both nodes' : `All ${members.length} nodes`;
    const where = paths.length === 1 ? 'the one path' : `all ${paths.length} paths`;
    return { word: 'yes', head: 'Yes.', text: `${who} hear each other on ${where}.` };
}

/// Of those that are here: who is not heard on every path?
function among_present(picture, members, faults) {
    const imperfect = all_pairs(picture, members).filter(
        (pair) => !['fresh', 'off'].includes(digest(pair.cells)),
    );
    if (imperfect.length === 0) return all_well(members, picture.paths);
    const known = imperfect.filter((pair) => digest(pair.cells) !== 'unknown');
    if (known.length === 0) {
        const silent = [...new Set(imperfect.map((pair) => pair.listener))];
        return {
            word: 'unknown',
            head: 'Not all is known.',
            text:
                `What ${listed(silent)} ` +
                `${silent.length === 1 ? 'hears' : 'hear'} has not been reported yet.`,
            more: faults,
        };
    }
    const cut = known.filter((pair) => !is_heard(pair));
    if (cut.length === 0) {
        return {
            word: 'partly',
            head: 'Not on every path.',
            text: 'Every node is still heard by every other.',
            more: faults,
        };
    }
    const names = cut.map((pair) => `${pair.speaker} to ${pair.listener}`);
    return {
        word: 'partly',
        head: 'Not everything.',
        text: `${listed(names)} ${cut.length === 1 ? 'is' : 'are'} cut on every path.`,
        more: faults,
    };
}

export function reachable(status) {
    if (status.removed) {
        return {
            word: 'unknown',
            head: 'Not known.',
            text: `${status.node} was removed from the cluster.`,
        };
    }
    if (status.isolated) {
        return {
            word: 'no',
            head: 'No.',
            text: `${status.node} is isolated and receives no heartbeats. Check from another node.`,
        };
    }
    const faults = status.matrix.faults.map(sentence);
    const gone = status.peers.filter(is_gone);
    if (gone.length > 0)
        return { word: 'no', head: 'No.', text: sentence(named_gone(gone)), more: faults };
    const left = status.peers.filter((peer) => peer.verdict === 'left').map((peer) => peer.name);
    const picture = hearing(status);
    const answer = among_present(
        picture,
        picture.members.filter((name) => !left.includes(name)),
        faults,
    );
    const without = left.length > 0 ? ` ${listed(left)} stopped cleanly.` : '';
    return { ...answer, text: answer.text + without };
}

/// Adds the paths that are getting worse to the answer of `reachable`.
export function with_warnings(answer, warnings) {
    if (warnings.length === 0) return answer;
    const more = [...(answer.more ?? []), ...warnings.map((warning) => sentence(warning.what))];
    if (answer.word !== 'yes') return { ...answer, more };
    const head = `Yes, with ${plural(warnings.length, 'warning')}.`;
    return { ...answer, word: 'partly', head, more };
}

/// What would keep every failover from happening.
function obstacles(status) {
    if (!status.ledger) return ['There is no ledger: `inquest init` makes one'];
    const { votes_together: together, votes_needed: needed, voters } = status;
    if (!status.quorate) {
        return [
            voters
                ? `${together} of ${voters} votes are present, ${needed} are needed`
                : 'There is no quorum',
        ];
    }
    return [
        !status.armed && 'The cluster only observes; run `inquest arm`',
        !status.coordinator && 'There is no coordinator',
        voters > 1 &&
            together - 1 < needed &&
            `With one more voter lost, ${together - 1} of ${voters} ` +
                'votes would be left, which is no quorum',
    ].filter(Boolean);
}

function has_trusted_watchdog(status, name) {
    const one = name === status.node ? status : status.peers.find((peer) => peer.name === name);
    return Boolean(one?.terms?.trusted);
}

/// What would go wrong with single nodes.
function exceptions(status, guests) {
    const witnesses = status.peers
        .filter((peer) => peer.role === 'witness')
        .map((peer) => peer.name);
    const rooms = guests.rooms.filter((room) => room.role !== 'witness');
    const unprovable = status.fenceable.filter(
        (one) =>
            !witnesses.includes(one.node) &&
            !['ready', 'later-level'].includes(one.state) &&
            !has_trusted_watchdog(status, one.node),
    );
    const gone = status.peers.filter(is_gone).map((peer) => peer.name);
    const closed = rooms.filter((room) => room.trouble && !gone.includes(room.node));
    return [
        unprovable.length > 0 &&
            `${listed(unprovable.map((one) => one.node))} cannot be fenced`,
        ...rooms
            .filter((room) => room.stranded.length > 0)
            .map((room) => `Without ${room.node} there is no room for ${listed(room.stranded)}`),
        closed.length > 0 && `${listed(closed.map((room) => room.node))} can take no VM`,
    ].filter(Boolean);
}

const with_first = (word, head, all) => {
    const [text, ...more] = all.map(sentence);
    return { word, head, text, more };
};

export function could_fail_over(status, guests) {
    if (status.removed) {
        return { word: 'no', head: 'No.', text: `${status.node} was removed from the cluster.` };
    }
    const missing = obstacles(status);
    const is_by_choice = missing.length === 1 && !status.armed && status.quorate;
    if (missing.length > 0) return with_first(is_by_choice ? 'partly' : 'no', 'No.', missing);
    if (guests.vms.length === 0) {
        return {
            word: 'unknown',
            head: 'Nothing to move.',
            text: 'No VM is guarded: `inquest vm guard`.',
        };
    }
    const found = exceptions(status, guests);
    if (found.length > 0) return with_first('partly', 'Not from every node.', found);
    const room =
        guests.vms.length === 1
            ? 'the guarded VM has'
            : `all ${guests.vms.length} guarded VMs have`;
    return {
        word: 'yes',
        head: 'Yes.',
        text:
            'Every node can be fenced' +
            `${guests.rooms.length > 0 ? `, and ${room} room elsewhere` : ''}.`,
    };
}

const badness = [
    'degraded',
    'partitioned',
    'suspect',
    'isolated',
    'failed',
    'fenced',
    'hung',
    'held',
    'lost',
];
const is_worse = (one, other) => badness.indexOf(one.worst) > badness.indexOf(other.worst);
const worst_of = (incidents) => incidents.reduce((a, b) => (is_worse(b, a) ? b : a));

function nothing_lately(last, now) {
    return {
        word: 'yes',
        head: 'Nothing.',
        text: last
            ? `The last incident was ${moment(last.begin, now)}: ${sentence(last.headline)}`
            : 'No incident in the last seven days.',
    };
}

/// Of the last day; an incident that has not ended counts however old it is.
export function happened(incidents, now) {
    if (incidents === null) {
        return {
            word: 'unknown',
            head: 'Not known.',
            text: 'inquestd has sent no history.',
        };
    }
    const recent = incidents.filter(
        (one) => one.end === null || Date.parse(one.end) >= now - 86400000,
    );
    if (recent.length === 0) return nothing_lately(incidents[0], now);
    const open = recent.filter((one) => one.end === null);
    const worst = worst_of(open.length > 0 ? open : recent);
    const others = recent.filter((one) => one !== worst);
    const since = capital(moment(worst.begin, now));
    if (open.length > 0) {
        return {
            word: worst.worst,
            head: 'An incident is open.',
            text: `${since}, ${length(now - Date.parse(worst.begin))} ago: ${sentence(worst.headline)}`,
            more:
                others.length > 0
                    ? [`${plural(others.length, 'other incident')} in the last 24 hours.`]
                    : [],
        };
    }
    return {
        word: 'over',
        head: `${plural(recent.length, 'incident')}, over.`,
        text: `${since}: ${sentence(worst.headline)}`,
        more: others
            .slice(0, 3)
            .map((one) => `${capital(moment(one.begin, now))}: ${sentence(one.headline)}`),
    };
}
