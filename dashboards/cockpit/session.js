// Follows the settings of the Cockpit session.

export function follow_theme() {
    const apply = (style = localStorage.getItem('shell:style')) => {
        document.documentElement.dataset.theme = style ?? 'auto';
    };
    apply();
    addEventListener('storage', () => apply());
    addEventListener('cockpit-style', (event) => {
        if (event instanceof CustomEvent) apply(event.detail.style);
    });
}

/** @param {(is_administrator: boolean) => void} changed */
export function follow_access(changed) {
    const proxy = cockpit.dbus(null, { bus: 'internal' }).proxy('cockpit.Superuser', '/superuser');
    proxy.addEventListener('changed', () => {
        if (proxy.Current && proxy.Current !== 'init') changed(proxy.Current !== 'none');
    });
}
