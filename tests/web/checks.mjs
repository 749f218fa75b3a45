// Looks at the status page as people do: by eye, by keyboard, by screen reader, on a phone and on a
// wall. Prints `PASS name` or `FAIL name: why` for each check.
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { enter } from './browser.mjs';
import { mock_daemon } from './daemon.mjs';
import { overflow, overlaps } from './layout.mjs';
import { charted, marked, scenes } from './expected.mjs';
import { behaviour } from './behaviour.mjs';

const usage = `tests/web/run [--url URL] [--scene NAME] [--quick] [--bin DIR]
  --bin DIR     the programs (default build/bin)
  --url URL     look at the page of a real daemon; leaves out what needs a scripted scene
  --scene NAME  only this scene
  --quick       only a phone and a desk, light
Pictures are in build/web/pictures/.`;

const { values: options } = parseArgs({
    options: {
        url: { type: 'string' },
        scene: { type: 'string' },
        quick: { type: 'boolean' },
        bin: { type: 'string' },
        room: { type: 'string' },
        help: { type: 'boolean' },
    },
});
if (options.help) {
    console.log(usage);
    process.exit(0);
}

const { from_room, open_browser, pictures } = enter(options.room);
const { source: axe } = from_room('axe-core');

const sizes = [[360, 740], [1280, 800], ...(options.quick ? [] : [[1920, 1080]])];
const themes = options.quick ? ['light'] : ['light', 'dark'];

let failed = 0;
let passed = 0;
function judge(name, faults) {
    const all = [faults].flat().filter(Boolean);
    if (all.length === 0) passed += 1;
    else failed += 1;
    console.log(all.length === 0 ? `PASS ${name}` : `FAIL ${name}: ${all.join('; ')}`);
}

async function axe_findings(page) {
    await page.evaluate(axe);
    const { violations } = await page.evaluate(() =>
        globalThis.axe.run(document, { resultTypes: ['violations'] }),
    );
    return violations.map(
        (one) =>
            `${one.id} (${one.nodes.length}, first ${one.nodes[0].target}: ` +
            `${one.nodes[0].any[0]?.message ?? one.help})`,
    );
}

async function look(page, name) {
    for (const [width, height] of sizes) {
        await page.setViewportSize({ width, height });
        for (const theme of themes) {
            await page.emulateMedia({ colorScheme: theme, reducedMotion: 'reduce' });
            await page.waitForTimeout(150);
            const label = `${name} ${width} ${theme}`;
            const path = join(pictures, `${label.replaceAll(' ', '-')}.png`);
            await page.screenshot({
                path,
                fullPage: (await page.locator('#panel[open]').count()) === 0,
            });
            judge(`${label}: accessible`, await axe_findings(page));
            if (theme === themes[0]) {
                judge(`${label}: fits`, [
                    await page.evaluate(overflow),
                    await page.evaluate(overlaps),
                ]);
            }
        }
    }
}

/// Nothing may be refused by the page's own policy, or thrown.
function listen(page) {
    const complaints = [];
    page.on('pageerror', (error) => complaints.push(error.message));
    page.on('console', (message) => {
        if (message.type() === 'error') complaints.push(message.text());
    });
    return complaints;
}

async function open(browser, url) {
    const page = await browser.newPage();
    const complaints = listen(page);
    await page.goto(url);
    await page.waitForSelector('html:not(.waiting) #matrix td');
    return { page, complaints };
}

async function check_links(page, name) {
    await page.waitForSelector('#diagram svg');
    await page.waitForSelector('#charts svg');
    const parts = await page
        .locator('#diagram :is([data-tone="warn"], [data-tone="bad"])')
        .evaluateAll((all) => all.map((part) => part.dataset.part));
    judge(`${name}: the fault's place`, `${parts}` !== `${marked[name] ?? []}` && `[${parts}]`);
    if (name in charted)
        judge(`${name}: charts`, (await page.locator(charted[name]).count()) !== 1 && 'not drawn');
}

/// Counts the cells "never", and the pieces of advice.
async function check_forecast(page, name, scene) {
    const never = await page.locator('#forecast td:text-is("never")').count();
    const advice = await page.locator('#forecast li').count();
    const expected = scene.forecast ?? '0 2';
    const found = `${never} ${advice}`;
    judge(`${name}: forecast`, found !== expected && `"${found}" instead of "${expected}"`);
}

function read_health(page) {
    return page.locator('html').evaluate((root) => ({
        line: root.querySelector('#health-line strong')?.textContent ?? '',
        shown: [...root.querySelectorAll('#items > li')].map((row) => row.dataset.item),
        text: root.innerText,
        states: [...root.querySelectorAll('.steps li')].map((step) => step.dataset.state),
    }));
}

/// The page withdraws a list that is late, as on a busy machine, until the next one arrives.
async function check_health(page, name, { head, items = [], steps = '', says = [], lacks = [] }) {
    const withdrawn = 'Health is not known';
    let seen = await read_health(page);
    for (let tries = 0; head !== withdrawn && tries < 30; tries += 1) {
        if (!seen.line.startsWith(withdrawn)) break;
        await page.waitForTimeout(1000);
        seen = await read_health(page);
    }
    const { line, shown, text, states } = seen;
    const has = (one) => (one instanceof RegExp ? one.test(text) : text.includes(one));
    const faults = [
        !line.startsWith(head) && `"${line}" instead of "${head}"`,
        `${shown}` !== `${items}` && `the items are [${shown}]`,
        `${states}` !== steps && `the steps are [${states}]`,
        ...says.map((one) => !has(one) && `"${one}" is missing`),
        ...lacks.map((one) => text.includes(one) && `it says "${one}"`),
    ];
    judge(`${name}: health`, faults.filter(Boolean));
}

async function check_first_screen(page, name) {
    const [width, height] = sizes[0];
    await page.setViewportSize({ width, height });
    await page.waitForSelector('.tile details:not([open])');
    const end = await page
        .locator('#node-list')
        .evaluate((list) => list.offsetTop + list.offsetHeight);
    judge(`${name}: a phone's first screen`, end > height && `the tiles end at ${end} px`);
    const button = await page.locator('.node').first().boundingBox();
    judge(`${name}: a finger hits a node`, button.height < 44 && `${button.height} px high`);
    const cut = await page
        .locator('#matrix .path')
        .evaluateAll((all) => all.filter((one) => one.scrollWidth > one.clientWidth).length);
    judge(`${name}: the paths' names are whole`, cut > 0 && `${cut} are cut`);
}

async function visit(browser, daemon, name, scene) {
    await daemon.play(scene.after ?? name);
    const { page, complaints } = await open(browser, daemon.url);
    await check_links(page, name);
    await check_forecast(page, name, scene);
    if (scene.after) await daemon.play(name);
    if (scene.wait) await page.waitForSelector(scene.wait, { timeout: 15000 });
    await check_health(page, name, scene);
    await look(page, name);
    if (scene.is_brief) await check_first_screen(page, name);
    for (const tab of scene.tabs ?? []) {
        await page.getByRole('tab', { name: tab }).click();
        await look(page, `${name} ${tab}`);
    }
    if (scene.opens) {
        await page.locator(scene.opens).click();
        await page.waitForSelector('#panel[open] li, #panel[open] tbody tr');
        await look(page, `${name} opened`);
    }
    judge(`${name}: no complaint of the browser`, complaints);
    await page.close();
}

const browser = await open_browser();
const daemon = options.url ? null : await mock_daemon(options.bin);
try {
    if (daemon) {
        for (const [name, scene] of Object.entries(scenes)) {
            if (!options.scene || options.scene === name) await visit(browser, daemon, name, scene);
        }
        await daemon.play('leg-dead');
    } else {
        const { page, complaints } = await open(browser, options.url);
        await look(page, 'daemon');
        judge('daemon: no complaint of the browser', complaints);
        await page.close();
    }
    if (!options.scene) {
        const { page } = await open(browser, options.url ?? daemon.url);
        for (const [name, check] of Object.entries(behaviour)) {
            if (check.needs_scene && !daemon) continue;
            try {
                judge(name, await check.run(page, daemon));
            } catch (error) {
                judge(name, error.message.split('\n')[0]);
            }
        }
    }
} finally {
    await browser.close();
    daemon?.end();
}
console.log(`pictures are in ${pictures}`);
console.log(`${passed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
