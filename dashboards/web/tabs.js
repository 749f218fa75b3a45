// The tabs. `#/history` selects one, and so does a link to any element in it, such as `#past`.
import { follow_arrows } from './arrows.js';

/** @param {HTMLElement} bar */
export function offer_tabs(bar) {
    const tabs = [...bar.querySelectorAll('button')];
    /** @param {Element} tab */
    const panel_of = (tab) => document.getElementById(tab.getAttribute('aria-controls') ?? '');
    /** @param {Element} chosen */
    const select = (chosen) => {
        for (const tab of tabs) {
            tab.setAttribute('aria-selected', String(tab === chosen));
            tab.tabIndex = tab === chosen ? 0 : -1;
            panel_of(tab)?.toggleAttribute('hidden', tab !== chosen);
        }
    };
    const follow_address = () => {
        const target = document.getElementById(location.hash.replace(/^#\/?/, ''));
        const tab = tabs.find((one) => panel_of(one)?.contains(target));
        if (tab) select(tab);
        if (tab && !location.hash.startsWith('#/')) target?.scrollIntoView();
    };
    for (const tab of tabs) {
        tab.onclick = () => {
            tab.focus();
            if (bar.getBoundingClientRect().top > innerHeight * 0.6) bar.scrollIntoView();
        };
        tab.onfocus = () => {
            select(tab);
            history.replaceState(null, '', `#/${panel_of(tab)?.id}`);
        };
    }
    follow_arrows(bar);
    select(tabs[0]);
    follow_address();
    addEventListener('hashchange', follow_address);
}
