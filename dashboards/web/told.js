// Defaults for what a reply may lack, so that no other part of the page has to ask whether it is
// there. Events and incidents may come from the log of an older release.
import { plain } from './phrases.js';

/// Until the first reply about VMs arrives, the status has to do.
export function whole_guests(told, status) {
    return told ?? { vms: status.vms, rooms: [], forecast: [], advice: [] };
}

export function whole_incident(told) {
    return {
        worst: 'unknown',
        ...told,
        headline: plain(told.headline ?? 'An incident'),
        downtime: told.downtime ?? [],
        end: told.end ?? null,
        nodes: told.nodes ?? [],
    };
}

export function whole_event(told) {
    return { observer: '', peer: '', event: '', from: '', to: '', reason: '', path: '', ...told };
}

export function whole_explanation(told) {
    return {
        claim: '',
        rule: '',
        ...told,
        age_ms: told.age_ms ?? null,
        would_have_changed_it: told.would_have_changed_it ?? [],
        because: (told.because ?? []).map(whole_explanation),
    };
}
