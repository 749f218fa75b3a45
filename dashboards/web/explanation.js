// The panel that opens beside the page: why a node or VM is judged as it is, as the daemon's own
// tree; or both directions between two nodes, path by path.
import { element, prose, rebuild } from './elements.js';
import { hearing } from './hearing.js';
import { mark } from './marks.js';
import { clock, command_text, length, percent, rtt, sentence } from './phrases.js';
import { asked } from './news.js';
import { whole_explanation } from './told.js';

const state_word = /\b(fresh|late|silent|blind|frozen)\b/;

function branch(part) {
    const [word] = part.claim.match(state_word) ?? [];
    const is_leaf = part.because.length === 0;
    return element(
        'li',
        {},
        element(
            'p',
            {},
            is_leaf && word ? mark(word) : null,
            element('span', {}, part.claim),
            part.age_ms === null
                ? null
                : element('span', { class: 'age' }, `${length(part.age_ms)} ago`),
        ),
        part.rule ? element('p', { class: 'rule' }, sentence(part.rule)) : null,
        is_leaf ? null : element('ul', {}, part.because.map(branch)),
    );
}

function tree(told) {
    const otherwise = told.would_have_changed_it;
    return [
        element(
            'p',
            { class: 'claim' },
            mark(told.verdict ?? told.state),
            element('span', {}, told.claim),
        ),
        told.rule ? element('p', { class: 'rule' }, 'The rule: ', sentence(told.rule)) : null,
        told.because.length > 0
            ? [
                  element('h3', {}, 'Because'),
                  element('ul', { class: 'tree' }, told.because.map(branch)),
              ]
            : null,
        otherwise.length > 0
            ? [
                  element('h3', {}, 'What would change this'),
                  element(
                      'ul',
                      { class: 'otherwise' },
                      otherwise.map((one) => element('li', {}, prose(one))),
                  ),
              ]
            : null,
    ];
}

function state_cell(cell) {
    const reason = cell.reason === 'off' ? '' : cell.reason.replaceAll('-', ' ');
    return element(
        'td',
        {},
        mark(cell.state),
        cell.state,
        reason && element('span', { class: 'reason' }, reason),
    );
}

/// Only of its own paths does the daemon know how long a beat travels.
function measured(paths, observer, peer) {
    if (paths?.node !== observer) return new Map();
    return new Map(
        (paths.paths ?? []).map((path) => [
            path.name,
            path.peers?.find((one) => one.name === peer),
        ]),
    );
}

function pair_table(status, paths, one, other) {
    const picture = hearing(status);
    const forth = picture.cells(one, other);
    const back = picture.cells(other, one);
    const numbers =
        measured(paths, one, other).size > 0
            ? measured(paths, one, other)
            : measured(paths, other, one);
    const has_numbers = numbers.size > 0;
    const columns = [
        'path',
        `${one} hears ${other}`,
        `${other} hears ${one}`,
        ...(has_numbers ? ['round trip', 'lost'] : []),
    ];
    return element(
        'table',
        { class: 'pair' },
        element(
            'thead',
            {},
            element(
                'tr',
                {},
                columns.map((name) => element('th', { scope: 'col' }, name)),
            ),
        ),
        element(
            'tbody',
            {},
            forth.map((cell, i) => {
                const number = numbers.get(cell.path);
                return element(
                    'tr',
                    {},
                    element('th', { scope: 'row' }, cell.path),
                    state_cell(cell),
                    state_cell(back[i]),
                    has_numbers
                        ? [
                              element('td', {}, rtt(number?.rtt_us)),
                              element('td', {}, number ? percent(number.loss ?? 0) : '–'),
                          ]
                        : null,
                );
            }),
        ),
    );
}

async function evidence(name) {
    try {
        const told = whole_explanation(await asked(`/api/explain/${encodeURIComponent(name)}`));
        const seen = told.observer ? `As ${told.observer} sees it` : 'As seen';
        return [
            tree(told),
            element(
                'p',
                { class: 'rule' },
                `${seen} at ${clock(Date.now())}. In a terminal: `,
                element('code', {}, command_text(['explain', '--', name])),
            ),
        ];
    } catch (error) {
        const what = error.what ?? 'The node that serves this page did not answer';
        return [
            element(
                'p',
                { class: 'claim' },
                mark('unknown'),
                element('span', {}, prose(sentence(what))),
            ),
            error.why ? element('p', {}, prose(sentence(error.why))) : null,
            error.remedy ? element('p', {}, prose(sentence(error.remedy))) : null,
        ];
    }
}

export class Panel {
    constructor(dialog) {
        this.dialog = dialog;
        this.title = dialog.querySelector('h2');
        this.closer = dialog.querySelector('button');
        this.body = dialog.querySelector('#evidence');
        this.selected = '';
        this.closer.addEventListener('click', () => dialog.close());
        dialog.addEventListener('click', (event) => {
            if (event.target === dialog) dialog.close(); // beside the panel
        });
    }

    fill(content) {
        this.body.replaceChildren(...[content].flat(Infinity).filter(Boolean));
    }

    open(title, content, update) {
        this.title.textContent = title;
        this.update = update;
        this.fill(content);
        if (!this.dialog.open) this.dialog.showModal();
        this.dialog.scrollTop = 0;
        this.closer.focus();
    }

    /// `facts` are those of the selected node or VM. Its evidence is fetched whenever they change.
    follow(latest) {
        if (this.dialog.open) this.update(latest);
    }

    explain(kind, name) {
        this.selected = `${kind} ${name}`;
        let [fetched_for, is_fetching] = [null, false];
        const update = async ({ facts }) => {
            const print = JSON.stringify(facts);
            if (is_fetching || print === fetched_for) return;
            [fetched_for, is_fetching] = [print, true];
            const content = await evidence(name);
            is_fetching = false;
            if (this.update === update) this.fill(content);
        };
        const loading = element('p', { class: 'why' }, 'Loading the evidence.');
        this.open(`${kind === 'vm' ? 'VM' : 'Node'} ${name}`, loading, update);
    }

    pair(listener, speaker) {
        this.selected = '';
        const links = [listener, speaker].map((name) =>
            element('button', { class: 'ask', 'data-open': `node ${name}` }, `Explain ${name}`),
        );
        const place = element('div', { class: 'wide', tabindex: 0 });
        const content = [place, element('p', { class: 'asks' }, links)];
        this.open(`${listener} and ${speaker}`, content, ({ status, paths }) => {
            const table = pair_table(status, paths, listener, speaker);
            rebuild(place, table.textContent, () => table);
        });
    }
}
