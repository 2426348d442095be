/** The console reports what happened, also when other clients interfere. The cases share one member and one tab. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { below } from '../../src/features/console/front-end/bytes/ranges.ts';
import { putAll } from '../../tools/console/demo-data.ts';
import { ConsoleMember } from '../support/console/console-member.ts';
import { type Cases, runCases } from '../support/console/shared-cases.ts';
import { countOf, deleteFolder, grant, hold, leaseOf, preview } from '../support/console/steps.ts';
import type { Visitor } from '../support/console/visitor.ts';

async function enableAuth(v: Visitor, password: string): Promise<void> {
  await v.open('access');
  await v.press('Enable authentication');
  await v.type('New password for root', password);
  await v.type('Confirm password', password);
  for (const box of await v.page.getByRole('checkbox').all()) await box.check();
  await v.press('Enable authentication');
}

const CASES: Cases = {
  'a name, Enter, a value and Ctrl+Enter create that key, before and after the editor has loaded':
    async (v, member) => {
      const release = await hold(v, /code-mirror/, 0);
      await v.open('keys');
      for (const key of ['early', 'across', 'late']) {
        await v.press('New key');
        await v.page.keyboard.type(`${key}\nfirst`);
        if (key === 'across') {
          release();
          await v.page.locator('[contenteditable]').waitFor();
        }
        await v.page.keyboard.type(' second');
        await v.page.keyboard.press('Control+Enter');
        await v.sees(`Created ${key}`);
        assert.equal(await member.stored(key), 'first second');
      }
      await v.page.unrouteAll();
    },

  'a folder undo restores the leases too, and can be tried again': async (v, member) => {
    const [old, other] = [await grant(member), await grant(member)];
    await member.api('kv/put', { key: '/u/plain', value: 'old' });
    await member.api('kv/put', { key: '/u/leased', value: 'same', lease: String(old) });
    const { revision } = await member.call('Session', {});
    await deleteFolder(v, '/u/');
    await v.confirm('Delete');
    await v.sees(`Revision ${revision} is the last that has them`);
    await member.api('kv/put', { key: '/u/leased', value: 'same' });
    await v.press('Undo');
    await v.sees('Another client has changed this key');
    await v.role('button', 'Apply 1 change').waitFor();
    await v.press('Select all');
    await member.api('kv/put', { key: '/u/plain', value: 'new', lease: String(other) });
    await v.press('Apply 2 changes');
    await v.sees('in the meantime, to /u/plain.');
    await v.confirm('Cancel');
    await v.press('Undo');
    await v.sees('will be detached from lease');
    await v.press('Select all');
    await v.confirm('Apply 2 changes');
    await v.sees('Restored /u/leased and 1 other key');
    assert.deepEqual(
      [
        await member.stored('/u/plain'),
        await leaseOf(member, '/u/plain'),
        await leaseOf(member, '/u/leased'),
      ],
      ['old', 0n, old],
    );
  },

  'a folder that another client has deleted is not reported as deleted': async (v, member) => {
    await deleteFolder(v, '/u/');
    await member.call('Txn', { success: [{ requestDeleteRange: below('/u/') }] });
    await v.press('Delete');
    await v.sees('Nothing was deleted');
  },

  'a lease is found by its decimal ID, and new keys need a new confirmation': async (v, member) => {
    const ID = await grant(member);
    await v.open(`leases/${ID}`);
    await v.menu(ID.toString(16).padStart(16, '0'), 'Revoke lease');
    await v.sees('This deletes 0 keys');
    for (let at = 0; at < 50; at++)
      await member.api('kv/put', { key: `/l/${at}`, lease: String(ID) });
    await v.confirm('Revoke lease');
    await v.sees('This deletes 50 keys');
    await v.confirm('Cancel');
    await v.sees('/l/49');
    const box = await v.role('button', /^More actions/).boundingBox();
    assert.ok(box !== null && box.y < 400, `the menu is at ${box?.y}`);
  },

  'after the last lease of a page is revoked, the page before it is shown': async (v, member) => {
    while ((await member.call('Leases', {})).total < 26) await grant(member);
    await v.open('leases');
    await v.press('Next');
    await v.role('button', 'Previous').waitFor();
    await v.menu(/^More actions/, 'Revoke lease');
    await v.confirm('Revoke lease');
    await v.page.locator('tbody tr').nth(24).waitFor();
  },

  'a cancelled import stops, says how far it got, and continues or is undone': async (
    v,
    member,
  ) => {
    await preview(v, '/i/', 1000);
    await v.role('button', 'Apply 1,000 changes').waitFor();
    const release = await hold(v, /kv\/txn/, 2);
    await v.press('Apply 1,000 changes');
    await v.sees('256 of 1,000 keys');
    await v.page.keyboard.press('Escape');
    await v.seesNo('256 of 1,000 keys');
    release();
    await v.sees('Stopped after 384 of 1,000 keys');
    await v.page.unrouteAll();
    assert.equal(await countOf(member, '/i/'), 384);
    await v.press('Continue');
    await v.role('button', 'Apply 616 changes').waitFor();
    await member.api('kv/put', { key: '/i/100999', value: 'theirs' });
    await v.confirm('Apply 616 changes');
    await v.sees('Stopped after 896 of 1,000 keys');
    await v.sees('in the meantime, to /i/100999.');
    await v.press('Undo');
    await v.sees('Reverted /i/100000 and 895 other keys');
    assert.equal(await countOf(member, '/i/'), 1);
  },

  'a preview needs no more requests than its import, and a cancelled one never opens': async (
    v,
  ) => {
    let requests = 0;
    const count = (request: { url(): string }) => {
      if (request.url().includes('/kv/')) requests++;
    };
    v.page.on('request', count);
    await preview(v, '/p/', 12_800);
    await v.role('button', 'Apply 12,800 changes').waitFor();
    v.page.off('request', count);
    assert.equal(requests, 100);
    await v.confirm('Cancel');
    await hold(v, /kv\/txn/, 0);
    const [sent, aborted] = [
      v.page.waitForRequest(/kv\/txn/),
      v.page.waitForEvent('requestfailed'),
    ];
    await preview(v, '/p/', 1);
    await sent;
    await v.confirm('Cancel');
    await aborted;
    await v.page.unrouteAll({ behavior: 'ignoreErrors' });
  },

  'a long undo is confirmed in a dialog, with all of its changes selected': async (v, member) => {
    await preview(v, '/long/', 1100);
    await v.role('button', 'Apply 1,100 changes').waitFor();
    await v.confirm('Apply 1,100 changes');
    await v.sees('Imported /long/100000 and 1,099 other keys');
    await v.press('Undo');
    await v.type(/^Type/, '1100');
    await v.confirm('Apply 1,100 changes');
    assert.equal(await countOf(member, '/long/'), 0);
  },

  'a revision before a key existed, and a future revision or time, are called that': async (v) => {
    await v.open('keys/late');
    await v.type('At revision', '1');
    await v.press('Show');
    await v.sees('This key did not exist at revision 1.');
    await v.type('At revision', '99999999');
    await v.press('Show');
    await v.sees('That revision does not exist yet.');
    await v.open('care');
    await v.press('Compact history');
    await v.choose('Discard history older than', 'a time…');
    await v.page.getByLabel('Time', { exact: true }).fill('2999-01-01T00:00');
    await v.press('Compact history');
    await v.sees('That time is in the future.');
  },

  'a search lists live keys first, and says what it has left out': async (v, member) => {
    const rows = (prefix: string) =>
      Array.from({ length: 30 }, (_, at) => ({ key: `${prefix}needle${at}`, value: '' }));
    await putAll(member.api, [...rows('/a/'), ...rows('/z/')]);
    await member.call('Txn', { success: [{ requestDeleteRange: below('/a/') }] });
    await v.open('keys/?in=/i/');
    await v.type('Search keys', 'needle');
    await v.sees('Only /i/ was searched.');
    await v.press(v.role('link', 'Search all keys'));
    await v.sees('60 keys');
    await v.page.keyboard.press('Control+k');
    await v.page.keyboard.type('needle');
    await v.sees('Showing the first 20 keys');
    assert.match(await v.role('option').innerText(), /\/z\/needle0/);
  },

  'the usage map names the part in which neighbours differ': async (v, member) => {
    for (const name of ['web', 'api'])
      await member.api('kv/put', {
        key: `/s/${name}/config/settings.json`,
        value: 'v'.repeat(5000),
      });
    await v.open('usage//s/');
    await v.page.locator('.icicle').getByText('web/…').waitFor();
  },

  'a snapshot download that fails is reported, and shows no restore command': async (v, member) => {
    await v.open('care');
    await v.page.route(/console\/ticket/, async (route) =>
      route.fulfill({ json: { ...(await member.call('Ticket', {})), ticket: 'expired' } }),
    );
    await v.press('Download snapshot');
    await v.sees('Do not use that file.');
    await v.seesNo('--mark-compacted');
    await v.page.unrouteAll();
    await v.press('Download snapshot');
    await v.sees('--mark-compacted');
  },

  'a grant that would take access away needs consent, and a check follows a revocation': async (
    v,
    member,
  ) => {
    await member.call('RoleAdd', { name: 'app' });
    await member.call('RoleGrantPermission', {
      name: 'app',
      perm: { permType: 2, ...below('/o/') },
    });
    await member.call('UserAdd', { name: 'app', password: 'app' });
    await member.call('UserGrantRole', { user: 'app', role: 'app' });
    await v.open('access');
    await v.press('Grant permission');
    await v.type('Key', '/o/');
    await v.choose('Permission', 'write');
    await v.sees('so the role loses access');
    await v.press('Grant');
    await v.confirm('Cancel');
    await v.type('Key', '/o/a');
    await v.press('Check');
    await v.sees('Allowed by role app');
    await member.call('UserRevokeRole', { name: 'app', role: 'app' });
    await v.sees('Denied: no role');
    await member.call('UserGrantRole', { user: 'app', role: 'app' });
  },

  'a root without a password survives a rejected one, and then gets one': async (v, member) => {
    const lease = String(await grant(member));
    for (const key of ['/o/mine', '/theirs']) await member.api('kv/put', { key, lease });
    await member.call('UserAdd', { name: 'root', options: { noPassword: true } });
    await member.call('UserGrantRole', { user: 'root', role: 'app' });
    await v.open('access/user/root');
    await v.sees('created without a password');
    await enableAuth(v, 'x'.repeat(80));
    await v.sees('at most 72 bytes');
    assert.deepEqual((await member.call('UserGet', { name: 'root' })).roles, ['app']);
    await v.confirm('Cancel');
    await enableAuth(v, 'root');
    await v.press('Log out root');
    await v.press('Log out');
    await v.logIn('app');
  },

  'no undo is promised for a key whose lease the user may not use': async (v) => {
    await deleteFolder(v, '/o/');
    await v.sees('You cannot fully undo this');
    await v.confirm('Delete');
    await v.press('Undo');
    await v.sees('so you cannot use it');
  },
};

it('the console claims only what has happened', async (t) => {
  await runCases(t, await ConsoleMember.start(t), CASES);
});
