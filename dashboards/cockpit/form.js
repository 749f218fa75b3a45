// One question of a dialog: its fields, the typed name, and two buttons.
/** @import { Field } from './types.js' */
import { element } from '../web/elements.js';

/**
 * @typedef {object} Question
 * @property {string} accept the label of the button that goes on
 * @property {string} decline
 * @property {Field[]} [fields]
 * @property {string} [name] must be typed to go on
 * @property {boolean} [is_dangerous]
 */

const verbatim = { autocomplete: 'off', autocapitalize: 'none', spellcheck: 'false' };

/** @param {Field} field */
function field_row({ name, label, choices, attributes, hint }) {
    const id = `field-${name}`;
    const shared = { id, name, 'aria-describedby': hint && `${id}-hint`, ...attributes };
    const options = choices?.map(([value, text]) => element('option', { value }, text));
    return element(
        'div',
        { class: 'field' },
        element('label', { for: id }, label),
        options ? element('select', shared, options) : element('input', { ...verbatim, ...shared }),
        hint && element('p', { id: `${id}-hint`, class: 'why' }, hint),
    );
}

/**
 * Shows the question in `place`. Resolves to the fields' values, or to null if it is declined.
 * @type {(place: HTMLElement, question: Question) => Promise<Record<string, string> | null>}
 */
export function ask(place, { accept, decline, fields = [], name, is_dangerous = Boolean(name) }) {
    const yes = element('button', { class: is_dangerous ? 'danger' : 'primary' }, accept);
    const no = element('button', { type: 'button' }, decline);
    /** @type {HTMLFormElement} */
    const form = element(
        'form',
        {},
        fields.map(field_row),
        name && field_row({ name: 'typed', label: `Type “${name}” to confirm` }),
        element('div', { class: 'buttons' }, yes, no),
    );
    const values = () =>
        Object.fromEntries([...new FormData(form)].map(([key, value]) => [key, String(value)]));
    const check = () => {
        yes.disabled = !form.checkValidity() || values().typed !== name;
    };
    form.oninput = check;
    check();
    place.replaceChildren(form);
    // An Enter that is still held down must not answer with yes.
    (form.querySelector('input, select') ?? no).focus();
    return new Promise((resolve) => {
        no.onclick = () => resolve(null);
        form.onsubmit = (event) => {
            event.preventDefault();
            resolve(values());
        };
    });
}
