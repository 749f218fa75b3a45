// What a person does with the page, step by step. Each check returns what is wrong, or nothing.

const focused = (page) =>
    page.evaluate(() => document.activeElement.dataset.key ?? document.activeElement.id);

async function tab_to(page, wanted) {
    for (let presses = 0; presses < 60; presses += 1) {
        await page.keyboard.press('Tab');
        if (wanted.test((await focused(page)) ?? '')) return;
    }
    throw new Error(`Tab never reaches ${wanted}`);
}

export const behaviour = {
    'keyboard: a node opens its explanation, Escape closes it': {
        run: async (page) => {
            await tab_to(page, /^node /);
            const node = await focused(page);
            await page.keyboard.press('Enter');
            await page.waitForSelector('#panel[open] .tree li');
            await page.keyboard.press('Escape');
            await page.waitForSelector('#panel:not([open])', { state: 'attached' });
            return (await focused(page)) === node ? null : 'the focus is not back on the node';
        },
    },
    'keyboard: arrows walk through the matrix, Enter shows both directions': {
        run: async (page) => {
            await page.locator('#matrix td[tabindex="0"]').focus();
            const first = await focused(page);
            await page.keyboard.press('ArrowDown');
            const next = await focused(page);
            await page.keyboard.press('Enter');
            const rows = await page.locator('#panel[open] .pair tbody tr').count();
            await page.keyboard.press('Escape');
            return [
                first === next && 'the focus stays where it was',
                rows === 0 && 'no path is shown',
            ];
        },
    },
    'colours: the choice is remembered': {
        run: async (page) => {
            await page.emulateMedia({ colorScheme: 'light' });
            const paper = () =>
                page.evaluate(() => getComputedStyle(document.documentElement).backgroundColor);
            const light = await paper();
            await page.getByLabel('dark').focus();
            await page.keyboard.press('Space');
            await page.reload();
            await page.waitForSelector('html:not(.waiting)');
            const dark = await paper();
            await page.getByLabel('auto').focus();
            await page.keyboard.press('Space');
            return light === dark ? 'it is as light as before' : null;
        },
    },
    'live: a change is shown without a reload': {
        needs_scene: true,
        run: async (page, daemon) => {
            await daemon.play('fenced');
            await page.waitForSelector('#node-list .verdict:text("fenced")', { timeout: 15000 });
            return null;
        },
    },
    'live: a daemon that comes back ends the silence': {
        needs_scene: true,
        run: async (page, daemon) => {
            await daemon.play('silent');
            await page.waitForSelector('html.silent', { timeout: 20000 });
            const told = await page.locator('#pulse').textContent();
            await daemon.play('healthy');
            await page.waitForSelector('html:not(.silent)', { timeout: 20000 });
            return /^no news for \d+/.test(told) ? null : `it says "${told}"`;
        },
    },
    'live: a page that is opened while inquestd is silent says so, and fills when it answers': {
        needs_scene: true,
        run: async (page, daemon) => {
            await daemon.play('silent');
            await page.reload();
            await page.waitForSelector('#pulse:text("does not answer")', { timeout: 15000 });
            await daemon.play('healthy');
            await page.waitForSelector('html:not(.waiting) #matrix td', { timeout: 20000 });
            return null;
        },
    },
    'text of the daemon is never markup': {
        needs_scene: true,
        run: async (page, daemon) => {
            await daemon.play('markup');
            await page.waitForSelector('#node-list .why:has-text("<b id=planted>")', {
                timeout: 15000,
            });
            await page.waitForSelector('#items dd:has-text("<b id=planted>")');
            return (await page.locator('#planted').count()) === 0 ? null : 'an element was planted';
        },
    },
};
