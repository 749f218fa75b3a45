// What a person does in Cockpit, and the line to the lab of run.py.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { enter } from '../web/browser.mjs';
import { overflow } from '../web/layout.mjs';

const { open_browser, pictures, from_room } = enter(process.argv[2]);
export const is_quick = process.argv[3] === 'quick';
const replies = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const desk = { width: 1360, height: 900 };
const phone = { width: 360, height: 740 };

export const browser = await open_browser();
export const page = await browser.newPage({
    viewport: desk,
    locale: 'en',
    reducedMotion: 'reduce',
});
page.setDefaultTimeout(120000);
export const frame = page.frameLocator('iframe[name$="/inquest"]');
export const dialog = frame.locator('#action');

/** @type {string[]} Exceptions and violations of the content security policy, in our page. */
export const errors = [];
page.on('pageerror', (/** @type {Error} */ { stack }) => {
    if (stack?.includes('/inquest/')) errors.push(stack);
});
page.on('console', (/** @type {any} */ message) => {
    if (message.type() === 'error' && message.location().url.includes('/inquest/'))
        errors.push(message.text());
});

/** @param {(string | number)[]} request a verb of run.py, and its arguments */
export async function lab(...request) {
    console.log(`LAB ${JSON.stringify(request)}`);
    const { value, error } = JSON.parse((await replies.next()).value);
    assert.ifError(error);
    return value;
}

/** @param {string} name */
export const button = (name, within = frame) =>
    within.getByRole('button', { name, exact: true }).first();

/** @type {(selector: string, text: string | RegExp) => Promise<void>} */
export const see = (selector, text) => frame.locator(selector, { hasText: text }).first().waitFor();

/** @type {(vm: string, ...nodes: string[]) => Promise<void>} */
export function see_running(vm, ...nodes) {
    const tiles = nodes.map((node) => `.tile[data-item=${node}]`).join();
    return frame
        .locator(tiles)
        .getByRole('button', { name: `${vm} running` })
        .waitFor();
}

/**
 * The actions on a node or VM are in its side panel.
 * @param {string} title
 */
async function reveal(title) {
    const [, vm] = title.match(/^(?:Start|Stop|Unguard|Cancel move of|Move(?! back)) (.*)/) ?? [];
    const [, node] = title.match(/maintenance of (.*)/) ?? [];
    if (!vm && !node) return frame;
    await frame.locator(`#nodes [data-open="${vm ? `vm ${vm}` : `node ${node}`}"]`).click();
    return frame.locator('#panel');
}

/** @type {(tab: string, selector: string, text: string) => Promise<void>} */
export async function see_in_tab(tab, selector, text) {
    await frame.getByRole('tab', { name: tab }).click();
    await see(selector, text);
}

/**
 * Opens an action, fills in its fields by their names, and runs it.
 * @type {(title: string, values?: Record<string, string>) => Promise<void>}
 */
export async function begin(title, values = {}) {
    await button(title, await reveal(title)).click();
    await submit(values);
}

/** @param {Record<string, string>} values */
export async function submit(values) {
    const accept = dialog.locator('form button').first();
    for (const [name, value] of Object.entries(values)) {
        const field = dialog.locator(`[name=${name}]`);
        if (name === 'typed') {
            await field.fill(`${value}x`);
            assert(await accept.isDisabled(), 'a wrong name confirms nothing');
        }
        const tag = await field.evaluate((/** @type {Element} */ node) => node.tagName);
        await (tag === 'SELECT' ? field.selectOption(value) : field.fill(value));
    }
    await accept.click();
}

/** Waits for the command's end, closes the dialog, and returns its text. */
export async function finish(expected = /good/) {
    const outcome = await dialog.locator('[data-outcome]').getAttribute('data-outcome');
    const text = await dialog.innerText();
    assert.match(outcome, expected, text);
    await button('Close', dialog).click();
    return text;
}

/** @type {(title: string, values?: Record<string, string>) => Promise<string>} */
export const act = (title, values) => begin(title, values).then(() => finish());

/** @param {string} name */
export const photograph = (name) =>
    page.screenshot({ path: join(pictures, `cockpit-${name}.png`) });

/**
 * Takes pictures, and checks the width and, in a full run, the accessibility.
 * @param {string} name
 */
export async function look(name) {
    const inner = await (await frame.owner().elementHandle()).contentFrame();
    const sizes = { phone, desk };
    for (const [size, viewport] of Object.entries(sizes)) {
        await page.setViewportSize(viewport);
        await inner.evaluate('scrollTo(0, 0)');
        await photograph(`${name}-${size}`);
        assert.equal(await inner.evaluate(overflow), null);
    }
    if (is_quick) return;
    await inner.evaluate(from_room('axe-core').source);
    const { violations } = await inner.evaluate('axe.run({ resultTypes: ["violations"] })');
    assert.equal(violations.length, 0, JSON.stringify(violations));
}
