// The parts of Cockpit's API and of Inquest's JSON that this page uses.
import type { Item } from '../web/health.js';

export interface Failure {
    problem?: string | null;
    message?: string;
    exit_status?: number | null;
    status?: number;
}

/** Cockpit's promises pass the output as a second argument, which `await` would lose. */
export interface Channel {
    then(done: (output: string) => void, failed: (failure: Failure, output?: string) => void): void;
    stream(receive: (text: string) => void): Channel;
    input(text: string, keep_open: boolean): void;
    close(problem: string): void;
}

declare global {
    const cockpit: {
        hidden: boolean;
        spawn(argv: string[], options: object): Channel;
        http(endpoint: { address: string; port: number }): { get(path: string): Channel };
        file(path: string, options: object): { read(): Promise<string | null> };
        dbus(name: null, options: object): {
            proxy(type: string, path: string): EventTarget & { Current?: string };
        };
        user(): Promise<{ name: string }>;
        jump(path: string): void;
    };
}

export interface Member {
    name: string;
    verdict: string;
    role?: string;
    standing?: string;
    maintenance?: boolean;
    condemned?: { entry: number; held: boolean; receipt: string } | null;
}

export interface Vm {
    name: string;
    guest_name?: string;
    uuid?: string;
    owner: string | null;
    state: string;
    why: string;
    wanted?: string;
    moving_to?: string | null;
    fits?: string[];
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
        peers: Member[];
    };
    vms: Vm[];
    items: Item[];
    /** Newest first. */
    incidents: Incident[];
    is_silent: boolean;
}

export interface Field {
    name: string;
    label: string;
    /** Values with their labels. Without them the field is an input. */
    choices?: string[][];
    attributes?: object;
    hint?: string;
}

export interface Action {
    label: string;
    title: string;
    effect: string;
    /** The name that confirms a harmful step. Without it, no answer of this action does harm. */
    subject?: string;
    is_destructive?: boolean;
    /** A mistake can cost data, so its button is red. */
    is_dangerous?: boolean;
    /** It changes nothing, and its exit code grades what it has found. */
    is_report?: boolean;
    fields?: () => Field[] | Promise<Field[]>;
    /** The arguments of `inquest`. */
    words: (values: Record<string, string>) => string[];
}
