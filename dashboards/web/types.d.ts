// The parts of Inquest's JSON that the first screen uses.
import type { Item } from './health.js';

export interface Member {
    name: string;
    verdict: string;
    role?: string;
    standing?: string;
    maintenance?: boolean;
    condemned?: { entry: number; held: boolean; receipt: string; switched_by?: string } | null;
}

export interface Vm {
    name: string;
    guest_name?: string;
    uuid?: string;
    owner: string | null;
    state: string;
    why: string;
    on_isolation?: string;
    wanted?: string;
    moving_to?: string | null;
    fits?: string[];
    memory_mib?: number;
    vcpus?: number;
    priority?: number;
}

export interface Room {
    node: string;
    memory_mib: number;
    memory_free_mib: number;
    memory_placeable_mib?: number | null;
    unguarded_vms?: number | null;
}

export interface Incident {
    end: string | null;
    reassigned?: { vm: string; from: string; to: string }[];
}

export interface View {
    status: Pick<Member, 'role' | 'maintenance' | 'condemned'> & {
        time: string;
        cluster: string;
        node: string;
        armed: boolean;
        quorate: boolean;
        isolated: boolean;
        coordinator: string | null;
        lease_remaining_ms: number | null;
        fence: { node: string; device: string; ready: boolean | null; age_ms: number }[];
        fence: { node: string; device: string; ready: boolean | null; age_ms: number }[];
        fenceable: { node: string; state: string }[];
        peers: Member[];
    };
    vms: Vm[];
    rooms: Room[];
    items: Item[];
    /** Newest first. */
    incidents: Incident[];
    is_silent: boolean;
    /** What the side panel shows: "node n1", "vm web" or "". */
    selected: string;
}
