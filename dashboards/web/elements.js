// Makes and keeps elements. Whatever the daemon says becomes a text node or an attribute, never
// HTML. An element that stays keeps its focus, its scroll and its open details.

const svg_space = 'http://www.w3.org/2000/svg';

function put(node, name, value) {
    if (value === null || value === undefined || value === false) node.removeAttribute(name);
    else node.setAttribute(name, value === true ? '' : String(value));
}

function fill(node, attributes, children) {
    for (const [name, value] of Object.entries(attributes ?? {})) put(node, name, value);
    node.append(...children.flat(Infinity).filter((child) => (child ?? false) !== false));
    return node;
}

/// element('p', {class: 'why'}, 'text', other_element)
export function element(tag, attributes, ...children) {
    return fill(document.createElement(tag), attributes, children);
}

/** @param {string} id */
export const by_id = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

const destructive = /^inquest (confirm-off|release|recover-quorum|reset-node|remove)\b(?!.*--help)/;

const link = (target, text) =>
    element(
        'button',
        { type: 'button', class: 'ask', 'data-open': target, 'data-key': text },
        text,
    );

/// A command whose answer is on the page becomes a link.
function command(text) {
    if (text === 'inquest status --matrix') return link('tab network', 'the Network tab');
    const [, quoted, bare] = text.match(/^inquest explain (?:-- )?(?:'([^']+)'|([^'\s]+))$/) ?? [];
    const name = quoted ?? bare;
    // `VM` is a placeholder, and `self` is meant for a terminal of some other node.
    if (name && !['VM', 'self'].includes(name))
        return link(`any ${name}`, `the evidence on ${name}`);
    return element('code', { class: destructive.test(text) && 'destructive' }, text);
}

/// What stands between backquotes is for a terminal. A quoted name in it may have backquotes too.
const in_backquotes = /(?<!\w)`((?:[^`'\\]|\\.|'[^']*')*)`/;

export const prose = (text) =>
    text.split(in_backquotes).map((part, i) => (i % 2 === 1 ? command(part) : part));

export function drawing(tag, attributes, ...children) {
    return fill(document.createElementNS(svg_space, tag), attributes, children);
}

/// Sets only what differs, so that nothing is announced or laid out for nothing.
export function say(node, text) {
    if (node.textContent !== text) node.textContent = text;
}

export function attribute(node, name, value) {
    const wanted = value === null || value === undefined ? null : String(value);
    if (node.getAttribute(name) !== wanted) put(node, name, wanted);
}

/// Rebuilds `node` when `facts` differ from those that it was built from.
export function rebuild(node, facts, build) {
    const print = JSON.stringify(facts);
    if (node.built_from === print) return false;
    const focused = node.contains(document.activeElement)
        ? document.activeElement.dataset.key
        : null;
    node.built_from = print;
    node.replaceChildren(...[build()].flat(Infinity).filter(Boolean));
    if (focused) node.querySelector(`[data-key="${CSS.escape(focused)}"]`)?.focus();
    return true;
}

/// One child for each item, in their order; children of items that stay are kept.
export function keep(parent, items, key_of, make, update) {
    const known = new Map([...parent.children].map((child) => [child.dataset.item, child]));
    const focused = parent.contains(document.activeElement) ? document.activeElement : null;
    let place = parent.firstElementChild;
    for (const item of items) {
        const key = String(key_of(item));
        let child = known.get(key);
        known.delete(key);
        if (!child) {
            child = make(item);
            child.dataset.item = key;
        }
        update(child, item);
        if (child === place) place = place.nextElementSibling;
        else parent.insertBefore(child, place);
    }
    for (const gone of known.values()) gone.remove();
    if (focused !== document.activeElement) focused?.focus({ preventScroll: true });
}
