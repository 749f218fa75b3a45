// The parts of Cockpit's API and of Inquest's JSON that this page uses.
export type { Member, View, Vm } from '../web/types.js';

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
    /** It ends a service or a protection, so its button is red and the name must be typed. */
    is_destructive?: boolean;
    /** A mistake can cost data, so its button is red and has a warning sign. */
    is_dangerous?: boolean;
    /** It changes nothing, and its exit code grades what it has found. */
    is_report?: boolean;
    fields?: () => Field[] | Promise<Field[]>;
    /** The arguments of `inquest`. */
    words: (values: Record<string, string>) => string[];
}
