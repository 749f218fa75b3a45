// Reads from the inquest-webd that served the page.

const reopen_after_ms = 10000;
const retry_ms = 2000;
// inquest-webd waits 5 s for an inquestd that hangs, and a request may wait behind another.
const timeout_ms = 12000;

/**
 * Follows the live stream, and reopens it when it ends or stays silent.
 * @param {(kind: string, json: string) => void} receive
 */
export function subscribe(receive) {
    let active_at = 0;
    const open = () => {
        active_at = performance.now();
        const opened = new EventSource('/api/live');
        for (const kind of ['health', 'status', 'paths', 'vms', 'happening']) {
            opened.addEventListener(kind, (message) => {
                active_at = performance.now();
                receive(kind, message.data);
            });
        }
        return opened;
    };
    let stream = open();
    setInterval(() => {
        const is_closed = stream.readyState === EventSource.CLOSED;
        if (performance.now() - active_at <= (is_closed ? retry_ms : reopen_after_ms)) return;
        if (is_closed) get('/api/health').catch(() => null); // the stream does not tell why
        stream.close();
        stream = open();
    }, 1000);
}

/**
 * A refusal is thrown with its `what`, `why` and `remedy`.
 * @type {(address: string) => Promise<any>}
 */
export async function get(address) {
    const reply = await fetch(address, {
        cache: 'no-store',
        signal: AbortSignal.timeout(timeout_ms),
    });
    // The log-in to Proxmox VE has ended. The server then has a page that says what to do.
    if (reply.status === 401 || (reply.status === 403 && address === '/api/health'))
        location.reload();
    const body = await reply.json();
    if (!reply.ok) throw Object.assign(new Error(reply.statusText), body?.error);
    return body;
}
