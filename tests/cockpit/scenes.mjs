// The scenes, in order: each begins where the one before has ended. run.py starts this.
import assert from 'node:assert/strict';
import { act, begin, browser, button, dialog, errors, finish, frame, is_quick } from './user.mjs';
import { lab, look, page, photograph, see, see_in_tab, see_running, submit } from './user.mjs';

const login = await lab('login');
const status = async () => JSON.parse(await lab('run', 'inquest', 'status', '--json'));

/** @type {(vm: string, node: string, boot: number) => Promise<void>} */
async function expect_running(vm, node, boot) {
    await see_running(vm, node);
    await lab('await_boot', vm, boot);
    assert((await lab('hosts', vm)).includes(node));
}

/** @param {Record<string, string>} values */
async function guard(values) {
    await begin('Guard a VM', values);
    await see('#action pre', 'Add a panic device');
    await button('No', dialog).click();
    await finish();
}

/** On a busy machine, Cockpit can end a session before its shell has connected. */
async function log_in(tries = 3) {
    await page.context().clearCookies();
    await page.goto(`${login.url}/inquest`);
    await page.fill('#login-user-input', login.user);
    await page.fill('#login-password-input', login.password);
    await page.click('#login-button');
    const failure = page.getByText('Connection failed');
    await frame.owner().or(failure).filter({ visible: true }).first().waitFor();
    if (tries > 1 && (await failure.isVisible())) await log_in(tries - 1);
}

async function limited_access_has_no_actions() {
    await log_in();
    await see('#limited', 'administrative access');
    await see_running('vm1', 'n3');
    assert.equal(await frame.locator('.buttons button').count(), 0);
    await photograph('limited');
    await button('Limited access', page).click();
    await page.fill('input[type=password]', login.password);
    await button('Authenticate', page).click();
    await see('#cluster-actions', 'Guard a VM');
    await page.keyboard.press('Escape');
}

async function a_vm_is_guarded() {
    await lab('run', 'virsh', 'define /etc/libvirt/vm2.xml; start vm2');
    await guard({ vm: 'vm2', priority: '7' });
    await expect_running('vm2', 'n1', 1);
    assert.match(await lab('run', 'inquest', 'vm', 'show', 'vm2', '--json'), /"priority":7/);
}

async function the_morning_after_a_power_cut() {
    await lab('kill', 'n3');
    await lab('await_boot', 'vm1', 2);
    await see_in_tab('History', '#incidents summary', 'vm1 was down for');
    await see_running('vm1', 'n1', 'n2');
    await see('#items', 'n3 failed and was fenced');
    await see('#items button', 'Power on');
    await see('.steps', '1 of 1 running');
    await look('morning');
    await act('Power on n3');
    assert.equal((await status()).peers[1].power_on.person, login.user);
    await act('Move back vm1 to n3');
    await expect_running('vm1', 'n3', 2);
    await see('#health-line', 'Healthy');
}

async function a_stop_needs_the_name() {
    await act('Stop vm2', { typed: 'vm2' });
    assert.deepEqual(await lab('hosts', 'vm2'), []);
    await act('Start vm2', { on: 'n1' });
    await expect_running('vm2', 'n1', 2);
}

async function maintenance_drains_and_a_refusal_is_shown() {
    await act('Begin maintenance of n3');
    await see_running('vm1', 'n1', 'n2');
    await begin('Move vm2', { to: 'n3' });
    assert.match(await finish(/bad/), /inquest: .*maintenance/);
    await act('End maintenance of n3');
    await expect_running('vm1', 'n3', 2);
}

async function a_slow_move_is_cancelled() {
    await lab('throttle_migrations');
    await begin('Move vm1', { to: 'n1' });
    await see('#action pre', 'migrating');
    await button('Stop waiting', dialog).click();
    await finish(/warn/);
    await act('Cancel move of vm1');
    await lab('run', 'nft', 'delete table inet trickle');
    await expect_running('vm1', 'n3', 2);
}

async function a_move_asks_before_a_restart() {
    await lab('end', 'inquest-guardd');
    await lab('launch', 'inquest-guardd'); // without the lab's way to migrate
    await expect_running('vm2', 'n1', 2);
    await begin('Move vm2', { to: 'n2' });
    await see('#action pre', 'only a restart can move vm2');
    await page.keyboard.press('Escape');
    await look('question');
    await button('No', dialog).click();
    await finish(/bad/);
    await expect_running('vm2', 'n1', 2);
    await begin('Move vm2', { to: 'n2' });
    await submit({ typed: 'vm2' });
    await finish();
    await expect_running('vm2', 'n2', 3);
}

async function a_name_stays_a_name() {
    const name = '--help <b>$HOME é';
    await lab('run', 'virsh', 'define', '/etc/libvirt/vm3.xml');
    await lab('run', 'virsh', 'domrename', '--', 'vm3', name);
    await button('Guard a VM').click();
    await dialog.locator('select').waitFor();
    const choices = await dialog.locator('option').allTextContents();
    assert.deepEqual(choices, [`${name} (not running on this node)`]);
    await look('guard');
    await button('Cancel', dialog).click();
    await guard({ vm: name });
    await see('.vm .name', name);
    await act(`Unguard ${name}`, { typed: name });
    assert.equal((await status()).vms.length, 2);
}

async function disarm_and_arm_in_the_dark() {
    await act('Disarm the cluster', { typed: 'prod' });
    assert.equal((await status()).armed, false);
    await page.click('#toggle-menu');
    await page.getByText('Dark', { exact: true }).click();
    await frame.locator('html[data-theme=dark]').waitFor();
    await page.reload();
    await see('#items button', 'Arm');
    await look('dark');
    await act('Arm the cluster');
    assert.equal((await status()).armed, true);
    await page.setViewportSize({ width: 360, height: 740 });
    await button('Check n1').click();
    await see('#action pre', 'watchdog');
    await look('doctor');
    await finish(/good|warn/);
}

async function a_hold_is_released_and_a_node_confirmed_off() {
    await lab('pause', 'n3'); // its fencing uses up fence.limit
    await see('#items', 'n3 failed and was fenced');
    await act('Power on n3');
    await button('Move back vm1 to n3').waitFor();
    await act('Stop vm1', { typed: 'vm1' });
    await act('Start vm1', { on: 'n3' });
    await lab('lose_bmc', 'n3');
    await lab('kill', 'n3');
    await see('#items', 'on hold');
    assert.equal(await button('Confirm off: n3').count(), 0);
    await look('held');
    assert.match(await act('Release the fencing of n3', { typed: 'n3' }), /no longer held/);
    await see('#items button.destructive', 'Confirm off');
    await look('unproven');
    await begin('Confirm off: n3');
    await see('#action pre', 'disks will be corrupted');
    await submit({ answer: 'n2' });
    assert.match(await finish(/bad/), /another name/);
    await begin('Confirm off: n3');
    await submit({ answer: 'n3' });
    await finish();
    assert.equal((await status()).peers[1].condemned.person, login.user);
}

async function it_works_without_the_web_server() {
    await lab('end', 'inquest-webd');
    await page.reload();
    await see('#source-notice', 'inquest-webd does not answer at 127.0.0.1:9740');
    await see_in_tab('History', '#incidents summary', 'n3');
    await see('#items', 'n3 failed and was fenced');
    await see_in_tab('Forecast', '#forecast', 'Host off');
    await photograph('no-webd');
    await frame.locator('[data-open="node n3"]').click();
    await see('#panel', 'Because');
    await page.keyboard.press('Escape');
    await lab('set_http', '');
    await see('#source-notice', 'http is off');
    await lab('set_http', '0.0.0.0:9999');
    await lab('launch', 'inquest-webd');
    await frame.locator('#source-notice').waitFor({ state: 'hidden' });
}

async function a_stopped_daemon_is_named() {
    await lab('end', 'inquestd');
    await see('#silence', 'n1 has said nothing');
    assert.deepEqual(await frame.locator('.buttons button').allTextContents(), ['Check n1']);
    await page.reload();
    await see('#source-notice', 'cannot be read on this node');
    await see('#items', 'inquestd does not answer on n1');
    await photograph('no-daemon');
    await lab('start', 'n1');
    await button('Guard a VM').waitFor();
}

const morning = [
    limited_access_has_no_actions,
    a_vm_is_guarded,
    the_morning_after_a_power_cut,
    a_stop_needs_the_name,
];
const others = [
    maintenance_drains_and_a_refusal_is_shown,
    a_slow_move_is_cancelled,
    a_move_asks_before_a_restart,
    a_name_stays_a_name,
    disarm_and_arm_in_the_dark,
    a_hold_is_released_and_a_node_confirmed_off,
    it_works_without_the_web_server,
    a_stopped_daemon_is_named,
];
const scenes = is_quick ? morning : [...morning, ...others];
let passed = 0;
try {
    for (const scene of scenes) {
        await scene();
        await lab('expect_no_twins');
        assert.deepEqual(errors, []);
        console.log(`PASS ${scene.name}`);
        passed += 1;
    }
} catch (error) {
    console.log(`FAIL ${scenes[passed].name}:`, error, ...errors);
    await photograph('failure');
} finally {
    await browser.close();
}
console.log(`${passed} passed, ${scenes.length - passed} failed`);
process.exit(passed === scenes.length ? 0 : 1);
