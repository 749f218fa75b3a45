// What a tile and the side panel say of each node. The list of findings decides its mark.
/** @import { Member, Room, View, Vm } from './types.js' */
import { by_name } from './phrases.js';

/**
 * @typedef {{name: string, state: string, health: string, role: string, problem: string,
 *     fencing: string, room?: Room, vms: Vm[]}} NodeFacts
 */

/** @type {Record<string, string>} */
const fence_words = {
    ready: 'can be fenced',
    unknown: 'fence devices not checked yet',
    unplanned: 'no fence device',
    unfenceable: 'cannot be fenced',
    'later-level': 'its first fencing level fails',
};

/** What the list says of a node's fencing goes before the last probe. */
const fence_findings = {
    'node-unfenceable': 'cannot be fenced',
    'false-fence': 'wrong fence device',
    'fence-device-wrong': 'wrong fence device',
    'fence-device-says-off': 'its fence device says off',
    'fence-device-failed': 'a fence device fails',
    'power-cut-no-failover': 'not fenced after a power cut',
};

/** @param {Member} node */
export const is_heard = (node) => ['alive', 'degraded', 'partitioned'].includes(node.verdict);

/** @type {(view: View) => Member[]} */
export const all_members = ({ status }) =>
    [{ ...status, name: status.node, verdict: 'alive', standing: '' }, ...status.peers].sort(
        by_name,
    );

/** @type {(view: View, node: Member) => string} */
function fencing_of({ status, items }, node) {
    if (!is_heard(node) || !status.quorate) return '';
    const own = items
        .flatMap((one) => [one, ...one.effects])
        .filter((one) => one.node === node.name);
    const found = Object.entries(fence_findings).find(([code]) =>
        own.some((one) => one.code === code),
    );
    const state = status.fenceable.find((one) => one.node === node.name)?.state ?? 'unknown';
    const checked = state === 'ready' ? last_check(status.fence, node.name) : '';
    return found?.[1] ?? (fence_words[state] ?? state) + checked;
}

/**
 * Of the device whose newest answer is the oldest. In minutes, so that the tile rarely changes.
 * @type {(probes: View['status']['fence'], name: string) => string}
 */
function last_check(probes, name) {
    const good = probes.filter((one) => one.node === name && one.ready);
    const ages = good.map(({ device }) =>
        Math.min(...good.filter((one) => one.device === device).map((one) => one.age_ms)),
    );
    if (ages.length === 0) return '';
    return `, as checked within ${Math.floor(Math.max(...ages) / 60000) + 1}\u00a0min`;
}

/**
 * A node has no verdict on itself. So all that are heard are "online", whichever of them is asked.
 * @type {(view: View, node: Member) => string}
 */
function state_of({ status }, node) {
    if (node.standing === 'invited') return 'invited';
    if (node.name === status.node && status.isolated) return 'isolated';
    if (node.condemned?.receipt) return 'fenced';
    if (!is_heard(node))
        return ['suspect', 'unknown'].includes(node.verdict) ? 'not heard' : node.verdict;
    if (node.condemned) return 'being fenced';
    return node.maintenance ? 'maintenance' : 'online';
}

/** @type {(view: View) => NodeFacts[]} */
export const node_facts = (view) =>
    all_members(view).map((node) => {
        const { name } = node;
        const state = state_of(view, node);
        // The list begins with its worst item. A missing node may be an effect of a lost quorum.
        const item = view.items
            .filter((one) => !one.mute)
            .flatMap((one) => (is_heard(node) ? one : [one, ...one.effects]))
            .find((one) => one.node === name && one.severity !== 'advice');
        const role = view.status.coordinator === name ? 'coordinator' : '';
        return {
            name,
            state,
            health: item?.severity ?? { online: 'ok', 'not heard': 'unknown' }[state] ?? 'off',
            role: node.role === 'witness' ? 'witness' : role,
            problem: state === 'online' ? (item?.what ?? '') : '',
            fencing: fencing_of(view, node),
            room: view.rooms.find(
                (one) => one.node === name && one.memory_mib > 0 && is_heard(node),
            ),
            vms: view.vms.filter((vm) => vm.owner === name),
        };
    });
