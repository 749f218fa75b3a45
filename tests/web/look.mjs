// One look at a page: takes a picture, and prints what it answers, as JSON.
//
//     look.mjs ROOM URL NAME        the picture is ROOM/pictures/NAME.png
import { join } from 'node:path';
import { enter } from './browser.mjs';

const [room, url, name] = process.argv.slice(2);
const { open_browser, pictures } = enter(room);
const browser = await open_browser();
try {
    const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
    await page.goto(url);
    await page.waitForSelector('html:not(.waiting) #matrix td');
    await page.waitForSelector('#facts [data-item="Last 24 hours"]');
    await page.screenshot({ path: join(pictures, `${name}.png`), fullPage: true });
    const items = await page
        .locator('#items > :not([data-tone="faint"])')
        .evaluateAll((all) => all.map((row) => row.dataset.item));
    const text = await page.locator('main').innerText();
    console.log(JSON.stringify({ items, text }));
} finally {
    await browser.close();
}
