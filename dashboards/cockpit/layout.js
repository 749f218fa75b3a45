// Loads the markup of the status page, and adds the parts of index.html to it.

/** @param {string} id */
export const by_id = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

export async function lay_out() {
    const markup = await (await fetch('web/index.html')).text();
    const page = new DOMParser().parseFromString(markup, 'text/html');
    // Cockpit has the choice of colours, and owns the fragment of the address.
    for (const unused of page.querySelectorAll('#themes, .skip, #read-only')) unused.remove();
    const parts = /** @type {HTMLTemplateElement} */ (by_id('parts'));
    document.body.append(...page.body.children, parts.content);

    by_id('health').after(by_id('notices'));
    by_id('pulse').after(by_id('cluster-actions'));
    by_id('nodes-title').textContent = 'Nodes';
    const first_column = document.createElement('div');
    first_column.append(by_id('nodes'), by_id('vms'), by_id('past'));
    by_id('columns').prepend(first_column);
    by_id('network').append(by_id('forecast'));
}
