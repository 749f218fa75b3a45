// Loads the markup of the status page, and adds the parts of index.html to it.
import { by_id } from '../web/elements.js';

export async function lay_out() {
    const markup = await (await fetch('web/index.html')).text();
    const page = new DOMParser().parseFromString(markup, 'text/html');
    // Cockpit has the choice of colours, and owns the fragment of the address.
    for (const unused of page.querySelectorAll('#themes, .skip, #read-only')) unused.remove();
    const parts = /** @type {HTMLTemplateElement} */ (by_id('parts'));
    document.body.append(...page.body.children, parts.content);

    by_id('health').after(by_id('notices'));
    by_id('nodes').append(by_id('cluster-actions'));
    by_id('version').after(by_id('mode-actions'));
    by_id('selection').after(by_id('selection-actions'));
}
