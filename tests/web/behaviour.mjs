// What a person does with the page, step by step. Each check returns what is wrong, or nothing.

const focused = (page) =>
    page.evaluate(() => {
        const { dataset, id } = document.activeElement;
        return dataset.open ?? dataset.key ?? id;
    });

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
    'keyboard: the VMs of a tile are one stop, and arrows walk through them': {
        needs_scene: true,
        run: async (page) => {
            await tab_to(page, /^vm 101/);
            await page.keyboard.press('ArrowDown');
            await page.keyboard.press('Enter');
            await page.waitForSelector('#selection dd:text-is("db1")');
            await page.keyboard.press('Escape');
            await page.keyboard.press('Tab');
            return (await focused(page)) === 'node n2' ? null : 'Tab does not leave the tile';
        },
    },
    'the filter finds a VM': {
        needs_scene: true,
        run: async (page) => {
            await page.fill('#vm-filter', 'MAIL3');
            const found = await page.locator('.vm .name').allTextContents();
            await page.fill('#vm-filter', '');
            return `${found}` === 'mail3' ? null : `it shows [${found}]`;
        },
    },
    'tabs: arrows, a reload and a link to a section select them': {
        run: async (page) => {
            await tab_to(page, /^network-tab/);
            await page.keyboard.press('ArrowRight');
            await page.reload();
            await page.waitForSelector('#forecast .card');
            for (const section of ['#past', '#hearing']) {
                await page.goto(new URL(section, page.url()).href);
                await page.waitForSelector(section);
            }
            return null;
        },
    },
    'keyboard: the skip link keeps the tab': {
        run: async (page) => {
            const address = page.url();
            await page.locator('.skip').press('Enter');
            return [
                (await focused(page)) !== 'nodes' && 'the focus is not on the nodes',
                page.url() !== address && `the address is ${page.url()}`,
            ];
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
    'a long list unfolds, and its remedy links to the evidence': {
        needs_scene: true,
        run: async (page, daemon) => {
            await daemon.play('starting');
            await page.getByRole('button', { name: 'Show 8 notes' }).click();
            await page.locator('[data-item="vm-starting 159"] summary').click();
            await page.getByRole('button', { name: 'the evidence on 159' }).click();
            await page.waitForSelector('#evidence :text("159 is starting")');
            await page.keyboard.press('Escape');
            return null;
        },
    },
    'live: a failover is shown without a reload': {
        needs_scene: true,
        run: async (page, daemon) => {
            await daemon.play('lost');
            await page.waitForSelector('.countdown');
            await page.locator('[data-open="vm 103"]').click();
            await page.waitForSelector('#evidence :text("103 is unknown on n3")');
            await daemon.play('fenced');
            await page.waitForSelector('#evidence :text("103 is running on n1")');
            await page.keyboard.press('Escape');
            await page.waitForSelector('.steps :text("15 of 15 running")', { timeout: 15000 });
            return null;
        },
    },
    'the side panel gives up on a server that hangs': {
        run: async (page) => {
            await page.route('**/api/explain/*', () => null, { times: 1 });
            await page.locator('.node').first().click();
            await page.waitForSelector('#evidence :text("did not answer")');
            await page.keyboard.press('Escape');
            return null;
        },
    },
    'history has plain words, and the worst mark on top': {
        needs_scene: true,
        run: async (page, daemon) => {
            await daemon.play('back');
            await page.reload();
            await page.waitForSelector('#incidents .story', { state: 'attached' });
            const text = await page.locator('#incidents').textContent();
            const top = await page.locator('.spell').last().getAttribute('class');
            const wanted = ['condemned n3: silent', 'n3 has booted', 'up to 9s for a reset'];
            return [
                ...wanted.map((words) => !text.includes(words) && `"${words}" is missing`),
                text.match(/incarnation|epoch|resets itself/)?.[0],
                !top.includes('tone-bad') && `the top mark is ${top}`,
            ];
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
    'text of the daemon is never markup, and commands quote it': {
        needs_scene: true,
        run: async (page, daemon) => {
            await daemon.play('markup');
            await page.waitForSelector('#node-list .vm:has-text("<b id=planted>")', {
                timeout: 15000,
            });
            await page.waitForSelector('#items .cause:has-text("<b id=planted>")');
            await page.locator('.vm:has-text("planted")').click();
            await page.waitForSelector('#selection dd:has-text("<b id=planted>")');
            await page.waitForSelector('#selection dd:text-is("16 MiB")');
            const command = await page.locator('#evidence .rule code').innerText();
            await page.keyboard.press('Escape');
            const remedies = await page.locator('#items .remedy code').allTextContents();
            const wanted = ["inquest vm stop 'a`b'\\''s  c'", 'inquest explain VM'];
            return [
                (await page.locator('#planted').count()) > 0 && 'an element was planted',
                !/^inquest explain '<b .*>'$/.test(command) && `it prints ${command}`,
                !wanted.every((one) => remedies.includes(one)) && `it prints ${remedies}`,
            ];
        },
    },
    'an expired log-in leads to the log-in page': {
        needs_scene: true,
        run: async (page, daemon) => {
            await daemon.play('logged-out');
            await page.getByText('Log in').waitFor();
            return null;
        },
    },
};
