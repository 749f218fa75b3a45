// The page's data: from inquest-webd while it answers, and otherwise from the command line.
import { output_lines } from './command.js';
import { configured_endpoint, follow_stream, read_document } from './webd.js';

/**
 * @typedef {{text: string, detail?: string, unit?: string}} Notice
 * @typedef {(kind: string, json: string) => void} Receiver
 */

const retry_ms = 3000;
const poll_ms = 1500;
const stale_after_ms = 3000;
const events_max = 2000;
const live_commands = { status: ['status'], paths: ['paths'], vms: ['vm', 'list'] };

/** @param {number} ms */
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
/** @param {string[]} words */
const json_lines = (words) => output_lines(['inquest', '--json', ...words]);
/** @param {string[]} words */
const json_values = async (words) => (await json_lines(words)).map((line) => JSON.parse(line));

/** @param {string} address of inquest-webd */
async function read_by_command(address) {
    const [, kind, name, seconds] = address.match(/^\/api\/([\w-]+)(?:\/(.*)|\?since=(\d+))/) ?? [];
    const since = `--since=${seconds}s`;
    if (kind === 'events') return (await json_values(['events', since])).slice(-events_max);
    if (kind === 'incidents') return (await json_values(['incident', 'list', since])).reverse();
    if (kind === 'explain') return (await json_values([kind, '--', decodeURIComponent(name)]))[0];
    return { paths: [] }; // only inquest-webd records the paths' history
}

/** @type {(endpoint: string) => Notice} */
function without_webd(endpoint) {
    const effect = 'The page reads from the command line instead, without charts.';
    return endpoint
        ? { text: `inquest-webd does not answer at ${endpoint}. ${effect}`, unit: 'inquest-webd' }
        : { text: `\`http\` is off in node.toml. ${effect}` };
}

/**
 * The command also prints a list when inquestd is silent, and then exits with 1. Without a list the
 * page says that the health is not known.
 * @param {Receiver} receive
 */
async function poll_health(receive) {
    const [list] = await output_lines(['inquest', '--json', 'health'], [1, 3, 4]).catch(() => []);
    if (list) receive('health', list);
}

export class Source {
    endpoint = configured_endpoint();
    streamed_at = performance.now();
    listed_at = performance.now();

    /** @param {(notice: Notice | null) => void} report */
    constructor(report) {
        this.report = report;
    }

    is_streaming() {
        return performance.now() - this.streamed_at < stale_after_ms;
    }

    /** @param {Receiver} receive */
    subscribe(receive) {
        this.stream(receive);
        this.poll(receive);
    }

    /** @param {string} address */
    async get(address) {
        const by_command = () =>
            read_by_command(address).catch((error) => {
                throw Object.assign(error, { what: error.message });
            });
        if (!this.is_streaming()) return by_command();
        return read_document(await this.endpoint, address).catch(by_command);
    }

    /** @param {Receiver} receive */
    async stream(receive) {
        for (;;) {
            await follow_stream(await this.endpoint, (kind, json) => {
                if (kind === 'health') {
                    this.listed_at = performance.now();
                } else {
                    this.streamed_at = performance.now();
                    this.report(null);
                }
                receive(kind, json);
            });
            this.streamed_at = -Infinity;
            await sleep(retry_ms);
            this.endpoint = configured_endpoint();
        }
    }

    /** @param {Receiver} receive */
    async poll(receive) {
        for (;;) {
            await sleep(poll_ms);
            if (cockpit.hidden) continue;
            if (performance.now() - this.listed_at > stale_after_ms) await poll_health(receive);
            if (this.is_streaming()) continue;
            const notice = await this.poll_once(receive).catch((error) => ({
                text: 'The state of the cluster cannot be read on this node.',
                detail: error.message,
                unit: 'inquestd',
            }));
            if (!this.is_streaming()) this.report(notice);
        }
    }

    /** @param {Receiver} receive */
    async poll_once(receive) {
        for (const [kind, words] of Object.entries(live_commands))
            receive(kind, (await json_lines(words))[0]);
        return without_webd(await this.endpoint);
    }
}
