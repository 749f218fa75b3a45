// Runs programs through Cockpit's bridge, always without a shell.
/** @import { Channel, Failure } from './types.js' */

/** @type {(channel: Channel) => Promise<{output: string, failure?: Failure}>} */
export const result_of = (channel) =>
    new Promise((resolve) =>
        channel.then(
            (output) => resolve({ output }),
            (failure, output = '') => resolve({ output, failure }),
        ),
    );

/** @type {(program: string, failure: Failure) => string} */
export function failure_text(program, { problem, message }) {
    if (problem === 'not-found') return `${program} is not installed`;
    if (problem === 'access-denied') return 'Administrative access is off';
    return message || `${program} has failed`;
}

/**
 * The lines that a program prints. `inquest` also answers in full when it exits with 3 (degraded)
 * or 4 (no quorum).
 * @param {string[]} argv
 */
export async function output_lines(argv, full_answers = [3, 4]) {
    const { output, failure } = await result_of(
        cockpit.spawn(argv, { superuser: 'try', err: 'message' }),
    );
    if (failure && !(output && full_answers.includes(failure.exit_status ?? 0)))
        throw new Error(failure_text(argv[0], failure));
    return output.split('\n').filter(Boolean);
}

/**
 * Runs `inquest` on a terminal. Without one it would not ask before it restarts a guest.
 * The ledger records `user` as the person who gave the order.
 * @type {(words: string[], user: string, columns: number) => Channel}
 */
export const spawn_interactive = (words, user, columns) =>
    cockpit.spawn(['inquest', ...words], {
        superuser: 'require',
        pty: true,
        window: { rows: 50, cols: columns },
        environ: ['TERM=dumb', `SUDO_USER=${user}`],
    });
