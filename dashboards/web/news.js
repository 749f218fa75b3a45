// The live stream of the daemon, and how long it has been silent.
import * as server from './server.js';

const silent_after_ms = 4000;

let source = server;

/**
 * Replaces inquest-webd as the source of all data. Call it before page.js is loaded.
 * @param {typeof server} other
 */
export function use_source(other) {
    source = other;
}

export class News {
    /// `take(kind, document)` for each message.
    constructor(take) {
        this.take = take;
        this.heard_at = null;
        source.subscribe((kind, text) => this.hear(kind, text));
    }

    hear(kind, text) {
        let told;
        try {
            told = JSON.parse(text);
        } catch {
            return; // cut off in the middle; the next one is a second away
        }
        // The list also comes while inquestd is silent.
        if (kind !== 'health') this.heard_at = performance.now();
        this.take(kind, told);
    }

    /// Null while there is news.
    silent_ms() {
        const silence = performance.now() - (this.heard_at ?? 0);
        return silence > silent_after_ms ? silence : null;
    }
}

export const asked = (address) => source.get(address);
