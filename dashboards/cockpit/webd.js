// Reaches this node's inquest-webd through Cockpit's bridge.
import { result_of } from './command.js';

const timeout_ms = 10000;

/** `http` of node.toml; empty if the server is off. */
export async function configured_endpoint() {
    const file = cockpit.file('/etc/inquest/node.toml', { superuser: 'try' });
    const [top_level] = ((await file.read().catch(() => null)) ?? '').split(/^\s*\[/m);
    return top_level.match(/^\s*["']?http["']?\s*=\s*["'](.*?)["']/m)?.[1] ?? '127.0.0.1:9740';
}

/**
 * Passes the body on as it comes, and gives up when the server falls silent.
 * @param {string} endpoint
 * @param {string} path
 * @param {(text: string) => void} receive
 */
async function request(endpoint, path, receive) {
    const [, host, port] = endpoint.match(/^\[?([\da-f.:]+?)\]?:(\d{1,5})$/i) ?? [];
    if (!host) return false;
    const address = { '0.0.0.0': '127.0.0.1', '::': '::1' }[host] ?? host;
    const channel = cockpit.http({ address, port: Number(port) }).get(path);
    const start_timer = () => setTimeout(() => channel.close('timeout'), timeout_ms);
    let timer = start_timer();
    channel.stream((text) => {
        clearTimeout(timer);
        timer = start_timer();
        receive(text);
    });
    const { failure } = await result_of(channel);
    clearTimeout(timer);
    return !failure;
}

/** @type {(endpoint: string, path: string) => Promise<unknown>} */
export async function read_document(endpoint, path) {
    let body = '';
    if (await request(endpoint, path, (text) => (body += text))) return JSON.parse(body);
    throw new Error(`inquest-webd does not serve ${path}`);
}

/**
 * Follows the server-sent events until the stream ends.
 * @type {(endpoint: string, receive: (kind: string, json: string) => void) => Promise<void>}
 */
export async function follow_stream(endpoint, receive) {
    let rest = '';
    await request(endpoint, '/api/live', (text) => {
        const messages = (rest + text).split('\n\n');
        rest = messages.pop() ?? '';
        for (const message of messages) {
            const [, kind, json] =
                message.match(/^event: (health|status|paths|vms|happening)\ndata: (.*)$/s) ?? [];
            if (kind) receive(kind, json);
        }
    });
}
