// The dialog of an action: its options, then the command's output, its questions and its result.
/** @import { Action, Failure } from './types.js' */
import { by_id, element } from '../web/elements.js';
import { command_text } from '../web/phrases.js';
import { failure_text, result_of, spawn_interactive } from './command.js';
import { ask } from './form.js';

// No table fits a narrow screen. There the command prints long lines, and the browser wraps them.
const columns = () => (matchMedia('(max-width: 45em)').matches ? 1000 : 80);

/** @type {(place: HTMLElement, text: string, label: string, click: () => void) => HTMLElement} */
function show_state(place, text, label, click) {
    const button = Object.assign(element('button', {}, label), { onclick: click });
    place.replaceChildren(
        element('p', { role: 'status' }, text),
        element('div', { class: 'buttons' }, button),
    );
    return button;
}

/** @type {(place: HTMLElement, prompt: string, action: Action) => Promise<string>} */
async function answer_to(place, prompt, action) {
    if (/\[y\/n\] $/i.test(prompt)) {
        const question = { accept: 'Yes', decline: 'No', name: action.subject };
        return (await ask(place, question)) ? 'y' : 'n';
    }
    const attributes = { required: true, maxlength: 255 };
    const fields = [{ name: 'answer', label: 'Your answer', attributes }];
    const question = { accept: 'Confirm', decline: 'Cancel', fields, is_dangerous: true };
    // A terminal would act on control characters.
    return (await ask(place, question))?.answer.replace(/\p{Cc}/gu, ' ') ?? '';
}

/** @type {(action: Action, failure?: Failure) => {tone: string, text: string}} */
function outcome(action, failure) {
    if (!failure) return { tone: 'good', text: 'Done.' };
    const continues = 'What the cluster has already agreed on continues.';
    if (failure.problem === 'cancelled') return { tone: 'warn', text: `Interrupted. ${continues}` };
    if (!failure.exit_status) return { tone: 'bad', text: failure_text('inquest', failure) };
    if (action.is_report) return { tone: 'warn', text: 'Some checks need attention.' };
    return { tone: 'bad', text: 'Not completed. The reason is above.' };
}

/** @type {(place: HTMLElement, action: Action, words: string[]) => Promise<Failure | undefined>} */
async function run(place, action, words) {
    const log = element('pre', { role: 'log', tabindex: 0, 'aria-label': 'Output' });
    place.before(element('p', { class: 'why' }, element('code', {}, command_text(words))), log);
    place.replaceChildren();
    const command = spawn_interactive(words, (await cockpit.user()).name, columns());
    const show_running = () => {
        show_state(place, 'Running…', 'Stop waiting', () => command.close('cancelled'));
        log.focus();
    };
    /** @param {string} prompt */
    const relay = async (prompt) => {
        command.input(`${await answer_to(place, prompt, action)}\n`, true);
        show_running();
    };
    show_running();
    let last_line = '';
    command.stream((text) => {
        log.append(text.replace(/[^\P{Cc}\n\t]/gu, ''));
        last_line = (last_line + text).split('\n').pop() ?? '';
        // Only a question leaves its line open.
        if (/[:?\]] $/.test(last_line)) relay(last_line);
        else if (place.querySelector('form')) show_running();
        if (!action.is_report) log.scrollTop = log.scrollHeight;
    });
    return (await result_of(command)).failure;
}

/** @param {Action} action */
export async function open_action(action) {
    const dialog = /** @type {HTMLDialogElement} */ (by_id('action'));
    const place = element('div', {});
    const close = () => dialog.close();
    dialog.replaceChildren(
        element('h2', { id: 'action-title' }, action.title),
        element('p', {}, action.effect),
        place,
    );
    show_state(place, 'Loading…', 'Cancel', close);
    /** @type {HTMLDialogElement} */ (by_id('panel')).close();
    dialog.showModal();
    const name = action.is_destructive ? action.subject : undefined;
    const fields = await action.fields?.();
    const question = { accept: action.label, decline: 'Cancel', fields, name };
    const values = action.is_report ? {} : await ask(place, question);
    if (!values) return close();

    // Escape must not hide a command that may still ask. Browsers ignore a second veto of it.
    dialog.onclose = () => dialog.showModal();
    const { tone, text } = outcome(action, await run(place, action, action.words(values)));
    dialog.onclose = null;
    place.dataset.outcome = tone;
    show_state(place, text, 'Close', close).focus();
}
