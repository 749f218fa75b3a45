// The picture of who hears whom: a row listens, a column speaks, a cell has a mark for each path. Of
// many nodes a cell shows one mark for all paths, and a stroke for each that is not well.
import { attribute, drawing, element, rebuild } from './elements.js';
import { digest, hearing, told } from './hearing.js';
import { mark, shape_of, shape_parts, tone_of } from './marks.js';

const meanings = {
    fresh: 'heartbeats arrive on time',
    degraded: 'heard, but not on every path',
    late: 'overdue',
    silent: 'no heartbeats arrive',
    frozen: 'its RDMA adapter answers, its software does not',
    blind: 'the receiver cannot monitor this path',
    off: 'not in use',
    unknown: 'no report from this node',
};

const named_members_max = 6;
const marked_members_max = 10;

function detail_for(count) {
    if (count <= named_members_max) return 'named';
    return count <= marked_members_max ? 'marks' : 'digest';
}

function strokes(cells) {
    const width = 14 / cells.length;
    return cells.map((cell, i) =>
        drawing('rect', {
            x: 1 + i * width + 0.5,
            y: cell.state === 'fresh' ? 17.5 : 16,
            width: width - 1,
            height: cell.state === 'fresh' ? 1.5 : 3,
            class: `tone-${tone_of(cell.state)} mark-fill`,
        }),
    );
}

function small_cell(cells) {
    const word = digest(cells);
    return drawing(
        'svg',
        { viewBox: '0 0 16 20', class: `mark digest tone-${tone_of(word)}`, 'aria-hidden': 'true' },
        word === 'fresh'
            ? drawing('circle', { cx: 8, cy: 8, r: 2.2, class: 'mark-fill' })
            : shape_parts(shape_of(word)),
        word === 'fresh' || word === 'unknown' || word === 'off' ? [] : strokes(cells),
    );
}

function cell_content(cells, detail) {
    if (detail === 'digest') return small_cell(cells);
    return element(
        'span',
        { class: 'paths', 'aria-hidden': 'true' },
        cells.map((cell) =>
            element(
                'span',
                { class: `path tone-${tone_of(cell.state)}`, 'data-state': cell.state },
                mark(cell.state),
                detail === 'named' ? element('span', { class: 'path-name' }, cell.path) : null,
            ),
        ),
    );
}

export class Matrix {
    /// `open(listener, speaker)` when a person wants to know more of a pair.
    constructor(table, legend, open) {
        this.table = table;
        this.legend = legend;
        this.cells = new Map();
        table.addEventListener('keydown', (event) => this.move(event));
        table.addEventListener('click', (event) => {
            const cell = event.target.closest('td[data-pair]');
            if (cell?.dataset.speaker) open(cell.dataset.listener, cell.dataset.speaker);
        });
        table.addEventListener('focusin', (event) => this.point(event.target.closest('td')));
        table.addEventListener('focusout', () => this.point(null));
        table.addEventListener('pointerover', (event) => this.point(event.target.closest('td')));
        table.addEventListener('pointerleave', () => this.point(null));
        this.open = open;
    }

    show(status) {
        const picture = hearing(status);
        const detail = detail_for(picture.members.length);
        const is_new = rebuild(this.table, [picture.members, picture.paths, status.node], () =>
            this.skeleton(picture, status.node, detail),
        );
        for (const { cell, listener, speaker } of this.cells.values()) {
            const cells = picture.cells(listener, speaker);
            const word = digest(cells);
            const changed = rebuild(cell, cells, () => [
                element(
                    'span',
                    { class: 'unseen' },
                    `${listener} hears ${speaker}: ${told(cells)}`,
                ),
                cell_content(cells, detail),
            ]);
            attribute(cell, 'data-tone', tone_of(word));
            if (changed && !is_new) this.flash(cell);
        }
        this.explain_marks(picture, detail);
    }

    /// Only of marks that can be seen now.
    explain_marks(picture, detail) {
        const seen = new Set(
            [...this.cells.values()].flatMap(({ listener, speaker }) => {
                const cells = picture.cells(listener, speaker);
                return detail === 'digest' ? digest(cells) : cells.map((cell) => cell.state);
            }),
        );
        const shown = Object.keys(meanings).filter((word) => seen.has(word));
        rebuild(this.legend, [shown, detail, picture.paths], () => [
            shown.map((word) =>
                element('li', {}, mark(word), element('b', {}, word), ` ${meanings[word]}`),
            ),
            detail === 'digest' &&
                element(
                    'li',
                    {},
                    `Strokes below a mark: ${picture.paths.join(', ')}; thick where not fresh.`,
                ),
        ]);
    }

    skeleton({ members }, self, detail) {
        this.cells.clear();
        attribute(this.table, 'data-detail', detail);
        this.table.style.setProperty('--members', members.length);
        const name = (one) => element('span', { class: 'name' }, one);
        const head = element(
            'thead',
            {},
            element(
                'tr',
                {},
                element('td', { class: 'corner' }, 'hears'),
                members.map((one) => element('th', { scope: 'col', 'data-node': one }, name(one))),
            ),
        );
        const rows = members.map((listener, row) =>
            element(
                'tr',
                {},
                element(
                    'th',
                    {
                        scope: 'row',
                        'data-node': listener,
                        class: listener === self ? 'self' : null,
                    },
                    name(listener),
                ),
                members.map((speaker, column) => this.cell(listener, speaker, row, column)),
            ),
        );
        return [head, element('tbody', {}, rows)];
    }

    cell(listener, speaker, row, column) {
        if (listener === speaker) {
            return element('td', { class: 'same', 'aria-label': `${listener} itself` });
        }
        const is_first = row === 0 && column === 1;
        const cell = element('td', {
            tabindex: is_first ? 0 : -1,
            'data-pair': `${row} ${column}`,
            'data-key': `${listener} ${speaker}`,
            'data-listener': listener,
            'data-speaker': speaker,
        });
        this.cells.set(`${row} ${column}`, { cell, listener, speaker });
        return cell;
    }

    flash(cell) {
        cell.classList.remove('changed');
        requestAnimationFrame(() => cell.classList.add('changed'));
    }

    /// Arrows go from cell to cell, past the node itself; Enter opens.
    move(event) {
        const cell = event.target.closest('td[data-pair]');
        if (!cell) return;
        if (event.key === 'Enter' || event.key === ' ') {
            event.preventDefault();
            this.open(cell.dataset.listener, cell.dataset.speaker);
            return;
        }
        const step = {
            ArrowUp: [-1, 0],
            ArrowDown: [1, 0],
            ArrowLeft: [0, -1],
            ArrowRight: [0, 1],
        }[event.key];
        if (!step) return;
        event.preventDefault();
        let [row, column] = cell.dataset.pair.split(' ').map(Number);
        row += step[0];
        column += step[1];
        if (row === column) [row, column] = [row + step[0], column + step[1]];
        const next = this.cells.get(`${row} ${column}`)?.cell;
        if (!next) return;
        cell.tabIndex = -1;
        next.tabIndex = 0;
        next.focus();
    }

    /// Marks the names of a cell, and the cell of the other direction.
    point(cell) {
        for (const marked of this.table.querySelectorAll('.pointed'))
            marked.classList.remove('pointed');
        if (!cell?.dataset.pair) return;
        const { listener, speaker, pair } = cell.dataset;
        const [row, column] = pair.split(' ');
        this.cells.get(`${column} ${row}`)?.cell.classList.add('pointed');
        this.table
            .querySelector(`th[scope=row][data-node="${CSS.escape(listener)}"]`)
            ?.classList.add('pointed');
        this.table
            .querySelector(`th[scope=col][data-node="${CSS.escape(speaker)}"]`)
            ?.classList.add('pointed');
    }
}
