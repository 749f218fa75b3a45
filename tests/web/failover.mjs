// Keeps the pages of two real nodes open while one of them dies with its web server, and boots.
// Prints a word after each stage; the caller makes the next one happen.
//
//     failover.mjs ROOM SURVIVOR_URL VICTIM_URL VICTIM VM        VM runs on VICTIM
import { join } from 'node:path';
import { enter } from './browser.mjs';

const [room, survivor_url, victim_url, node, vm] = process.argv.slice(2);
const { open_browser, pictures } = enter(room);
const browser = await open_browser();

/** @param {string} url */
async function open_panel(url) {
    const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
    page.setDefaultTimeout(240000);
    await page.goto(`${url}#/history`);
    await page.locator(`.vm[data-open="vm ${vm}"]`).dispatchEvent('click');
    await page.waitForSelector(`#evidence .claim:has-text("on ${node}")`);
    return page;
}

try {
    const survivor = await open_panel(survivor_url);
    const victim = await open_panel(victim_url);
    console.log('open');

    await victim.waitForSelector('html.silent #health-line:has-text("Health is not known")');
    await victim.waitForSelector('#selection :text("no news since")');
    await victim.waitForSelector('#evidence :text("did not answer")');
    await victim.screenshot({ path: join(pictures, 'story-victim-dead.png') });
    const moved = `#selection dd:text-matches("^running on (?!${node})")`;
    const state = await survivor.locator(moved).innerText();
    const evidence = `#evidence .claim:has-text("${state}")`;
    await survivor.waitForSelector(evidence);
    console.log('dead');

    await victim.waitForSelector(`html:not(.silent) ${evidence}`);
    await victim.keyboard.press('Escape');
    const outage = `#incidents [data-over] summary b:has-text("${vm} was down")`;
    await victim.locator(outage).dispatchEvent('click');
    await survivor.waitForSelector(outage);
    await victim.screenshot({ path: join(pictures, 'story-victim-back.png'), fullPage: true });
    console.log('back');
} finally {
    await browser.close();
}
