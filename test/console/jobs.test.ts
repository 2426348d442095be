/** The ten jobs, each with the mouse alone and with the keyboard alone; then the rest of what a page does. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { fill, putAll } from '../../tools/console/demo-data.ts';
import { ConsoleMember } from '../support/console/console-member.ts';
import { type Hands, Visitor } from '../support/console/visitor.ts';
import { temporaryFolder } from '../support/processes.ts';

const TEA = '/shop/products/tea';
const tea = (price: number, stock = 40): string =>
  JSON.stringify({ name: 'tea', price, currency: 'EUR', stock });

function walk(
  hands: Hands,
  title: string,
  steps: (visitor: Visitor, member: ConsoleMember, lease: string) => Promise<void>,
): void {
  it(title, async (t) => {
    const folder = temporaryFolder();
    const member = await ConsoleMember.start(t, [`--audit-log-path=${join(folder, 'audit')}`], {
      folder,
    });
    const lease = await fill(member.api);
    await Visitor.visit(t, { url: member.url, hands }, (visitor) => steps(visitor, member, lease));
  });
}

async function downloaded(visitor: Visitor, start: () => Promise<void>): Promise<Buffer> {
  const [download] = await Promise.all([visitor.page.waitForEvent('download'), start()]);
  return readFileSync(await download.path());
}

/** Takes `/many/` from 99,000 keys to one more than the console can undo. */
async function promisesNoUndo(v: Visitor, member: ConsoleMember): Promise<void> {
  await putAll(
    member.api,
    Array.from({ length: 1001 }, (_, at) => ({ key: `/many/more/${at}`, value: '' })),
  );
  await v.open('keys/?in=/many/');
  await v.menu('/many/', 'Delete folder');
  await v.sees('Delete 100,001 keys?');
  await v.sees('The console cannot undo this');
}

for (const hands of ['mouse', 'keyboard'] as const) {
  describe(`ten common tasks, using the ${hands}`, () => {
    const audited = (visitor: Visitor) =>
      hands === 'mouse' ? visitor.isAccessible() : Promise.resolve();

    walk(hands, '1: finds a key and restores an old version', async (v, member) => {
      await v.open();
      await v.press(/Search or run/, 'Control+k');
      await v.type('Search or run…', 'ts/te');
      await v.sees(TEA);
      await audited(v);
      await v.press(v.role('option', /tea/), 'Enter');
      await v.sees('"price": 12');
      await v.press(v.role('option', /^4 /), 'h ArrowDown');
      await v.sees(/−\s+"price": 10/);
      await v.press('Restore', 'r');
      await v.confirm('Restore');
      assert.equal(await member.stored(TEA), tea(11));
    });

    walk(hands, '2: shows who deleted a key or revoked its lease', async (v, member, lease) => {
      await member.enableAuth();
      await (await member.apiOf('checkout'))('kv/deleterange', { key: TEA });
      await member.api('lease/revoke', { ID: lease });
      await v.open('keys');
      await v.logIn('root');
      await v.type('Search keys', 'tea');
      await v.press(v.role('link', /tea deleted/));
      await v.sees(/Deleted .* by checkout via m1/);
      await v.sees(/Audit log of m1: .* by checkout from 127\.0\.0\.1:\d+/);
      await v.type('Search keys', 'web/1');
      await v.press(v.role('link', /web\/1/));
      await v.sees(
        `lease ${BigInt(lease).toString(16).padStart(16, '0')} was revoked by root via m1`,
      );
      await v.sees(/Audit log of m1: .* by root from/);
    });

    walk(hands, '3: browses a large key list by prefix', async (v, member) => {
      // Only scrolling by pixels depends on the length of the list.
      const thousands = hands === 'mouse' ? 100 : 5;
      await putAll(
        member.api,
        Array.from({ length: 1000 * thousands }, (_, at) => ({
          key: `/many/a:b/k${100_000 + at}`,
          value: '',
        })),
      );
      await v.open();
      await v.press(v.role('link', 'Keys'), 'g k');
      await v.pick('treeitem', new RegExp(`^/many/a:b/ ${thousands},000`));
      await v.sees(`${thousands},000 keys`);
      await v.pick('row', /^k100003/);
      await v.sees('The value is empty.');
      if (hands === 'keyboard') await v.page.keyboard.press('End');
      else await v.page.mouse.wheel(0, 28 * 50_000);
      const far = hands === 'keyboard' ? 'k104999' : 'k150001';
      await v.sees(far);
      await member.api('kv/deleterange', { key: '/many/a:b/k101', range_end: '/many/a:b/k102' });
      await v.sees(`${thousands - 1},000 keys`);
      await v.sees(far);
      await v.press('Settings');
      await v.type('Folder separator', ':');
      await v.confirm('Save');
      await v.role('treeitem', new RegExp(`^/many/a: ${thousands - 1},000`)).waitFor();
      if (hands === 'mouse') await promisesNoUndo(v, member);
    });

    walk(hands, '4: merges an edit with a concurrent write', async (v, member) => {
      await v.open(`keys/${TEA}`);
      await v.press('Edit', 'e');
      await v.type('Value', tea(13));
      await v.sees(/\+\s+"price": 13/);
      await audited(v);
      await member.api('kv/put', { key: TEA, value: tea(12, 39) });
      await v.press('Save', 'Control+Enter');
      await v.sees('The key was changed while you were editing');
      await audited(v);
      assert.equal(await member.stored(TEA), tea(12, 39));
      await v.confirm('Merge');
      await v.role('textbox', 'Value').waitFor();
      await v.confirm('Save');
      assert.equal(await member.stored(TEA), tea(13, 39));
      await v.press('Undo');
      await v.sees(/−\s+"price": 13/);
      assert.equal(await member.stored(TEA), tea(12, 39));
    });

    walk(hands, '5: watches a prefix, with pause, filter and replay', async (v, member) => {
      await v.open('keys/?in=/shop/');
      await v.press('Watch folder', 'w');
      await v.sees('Watching.');
      await member.api('kv/put', { key: TEA, value: tea(20) });
      await v.sees(/\+\s+"price": 20/);
      await v.press('Pause', 'p');
      await member.api('kv/put', { key: TEA, value: tea(21) });
      await v.press('Resume', 'p');
      await v.sees('2 events');
      await putAll(
        member.api,
        Array.from({ length: 1000 }, (_, at) => ({ key: `/shop/flood/${at}`, value: 'x' })),
      );
      await v.sees('1,002 events');
      await v.sees('counted but not shown');
      await v.type('Filter', 'tea');
      await v.sees(/\+\s+"price": 21/);
      await v.type('Prefix', TEA);
      await v.type('From revision', '3');
      await v.press('Watch');
      await v.sees('5 events');
    });

    walk(hands, '6: grants, attaches, renews and revokes a lease', async (v, member) => {
      await v.open('keys//services/web/1');
      await v.press(v.role('link', /^Lease \w+/));
      await v.sees('/services/web/2');
      await v.press('New lease');
      await v.confirm('Grant');
      await v.sees('0:01:00');
      await v.menu(/^More actions/, 'Attach key');
      await v.type('Key', TEA);
      await v.confirm('Attach key');
      await v.sees(TEA);
      await v.menu(/^More actions/, 'Renew once');
      await v.sees('Renewed lease');
      await v.menu(/^More actions/, 'Revoke lease');
      await v.sees('This deletes 1 key.');
      await v.confirm('Revoke lease');
      assert.equal(await member.stored(TEA), undefined);
    });

    it('7: clears NOSPACE, transfers leadership, and removes an unreachable member', async (t) => {
      const [member, , third] = await ConsoleMember.startThree(t, [
        '--quota-backend-bytes=3000000',
      ]);
      await assert.rejects(async () => {
        for (;;) await member.api('kv/put', { key: 'k', value: Buffer.alloc(100_000) });
      }, /space exceeded/);
      await Visitor.visit(t, { url: member.url, hands }, async (v) => {
        await v.open();
        await v.sees('(NOSPACE)');
        await v.role('row', /^History/).waitFor();
        await v.press('Reclaim space');
        await v.sees('Compaction');
        await v.press('Reclaim space');
        await v.confirm('Reclaim space');
        await v.sees('There is no NOSPACE alarm.');
        await member.api('kv/put', { key: 'k', value: 'fits' });
        await v.press(v.role('link', 'Cluster'), 'g c');
        await v.sees(/is healthy|Slow disk on/);
        const { members, leader } = await member.call('Members', {});
        const next = members.find(({ id, name }) => id !== leader && name !== 'm3');
        await v.menu(next?.name ?? '', 'Make leader');
        await v.confirm('Make leader');
        await v.role('row', new RegExp(`^${next?.name} (this member )?Up Leader`)).waitFor();
        await third.kill();
        await v.sees('m3 is unreachable.');
        await v.menu(next?.name ?? '', 'Remove');
        await v.sees('which is no quorum.');
        await v.confirm('Close');
        await v.menu('m3', 'Remove');
        await v.type(/^Type m3/, 'm3');
        await v.confirm('Remove');
        await v.seesNo('m3 is unreachable.');
      });
    });

    walk(hands, '8: checks and grants permissions, and enables auth', async (v, member) => {
      await v.open('access');
      await v.sees('Prefix /shop/');
      await v.choose('Permission', 'write');
      await v.type('Key', '/config/x');
      await v.press('Check');
      await v.sees('Denied: no role of checkout allows it.');
      await v.press('Grant permission');
      await v.type('Key', '/config/');
      await v.choose('Permission', 'write');
      await v.confirm('Grant');
      await v.sees('Allowed by role shop: Prefix /config/');
      await v.press('Enable authentication');
      await v.sees('I have saved');
      await v.press('Enable authentication');
      assert.equal((await member.call('Session', {})).isAuthEnabled, false);
      for (const label of ['New password for root', 'Confirm password'])
        await v.type(label, 'secret');
      for (const check of [/I have saved/, /Every client/])
        await v.press(v.role('checkbox', check), 'Space');
      await audited(v);
      await v.confirm('Enable authentication');
      await v.sees('Authentication is enabled');
      await (await member.apiOf('checkout'))('kv/put', { key: '/config/x' });
    });

    walk(hands, '9: compacts, defragments, and downloads a snapshot', async (v) => {
      await v.open('care');
      await v.press('Compact history');
      await v.choose('Discard history older than', 'a revision…');
      await v.type('Revision', '4');
      await v.confirm('Compact history');
      await v.sees('Revisions 4 to 7 are kept.');
      await v.press('Defragment all members');
      await v.confirm('Defragment');
      await v.sees(/reclaimable\s+Done/);
      const file = await downloaded(v, () => v.press('Download snapshot'));
      assert.deepEqual(
        createHash('sha256').update(file.subarray(0, -32)).digest(),
        file.subarray(-32),
      );
    });

    walk(hands, '10: decodes Kubernetes objects, and hides Secrets until revealed', async (v) => {
      await v.open('keys/?in=/registry/');
      await v.pick('row', /^pods\/default\/web/);
      for (const text of [
        'image: nginx:1.29',
        'Owner: ReplicaSet web-7c9d',
        'kubectl edit pod/web',
      ])
        await v.sees(text);
      assert.equal(await v.role('button', 'Edit').count(), 0);
      await v.pick('row', /^secrets/);
      await v.sees('This is a Kubernetes Secret.');
      assert.doesNotMatch(await v.page.content(), /made-up|bWFkZS11cA/);
      await v.press('Reveal');
      await v.sees('bWFkZS11cA==');
    });
  });
}

describe('other console workflows', () => {
  walk(
    'mouse',
    'deletes a folder only if confirmed by name and unchanged; undo and import restore its keys',
    async (v, member) => {
      const remove = async (word: string): Promise<void> => {
        await v.type(/^Type/, word);
        await v.press('Delete');
      };
      await v.open('keys/?in=/shop/');
      const file = await downloaded(v, () => v.menu('/shop/', 'Export folder'));
      await v.menu('/shop/', 'Delete folder');
      await remove('/shop');
      await v.sees('Nothing was changed.');
      await member.api('kv/put', { key: TEA, value: tea(1) });
      await remove('/shop/');
      await v.sees('another client has written');
      await v.confirm('Cancel');
      await v.menu('/shop/', 'Delete folder');
      await remove('/shop/');
      await v.sees('No keys under this prefix.');
      await v.press('Undo');
      await v.sees('67 keys differ');
      await v.isAccessible();
      await v.confirm('Apply 67 changes');
      assert.equal(await member.stored(TEA), tea(1));
      await v.menu('/shop/', 'Import');
      await v.page
        .getByLabel('File')
        .setInputFiles({ name: 'keys.json', mimeType: 'application/json', buffer: file });
      await v.confirm('Preview');
      await v.confirm('Apply 1 change');
      assert.equal(await member.stored(TEA), tea(12));
    },
  );

  walk(
    'mouse',
    'keeps a draft and its line endings if the user must log in again during an edit',
    async (v, member) => {
      await member.api('kv/put', { key: TEA, value: '\ufeffa\r\nb\r\n' });
      await member.enableAuth();
      await v.open(`keys/${TEA}`);
      await v.logIn('checkout');
      await v.press('Edit');
      // A value with carriage returns is read-only until the editor has loaded.
      await v.page.locator('.editor [contenteditable=true]').press('Control+End');
      await v.page.keyboard.type('c\n');
      await member.api('auth/user/changepw', { name: 'checkout', password: 'new' });
      await v.logIn('checkout', 'new');
      await v.confirm('Save');
      assert.equal(await member.stored(TEA), '\ufeffa\r\nb\r\nc\r\n');
      assert.match(
        readFileSync(join(member.process.folder, 'audit'), 'utf8'),
        /KV\/Txn","user":"checkout",.*"via":"console"/,
      );
    },
  );

  walk(
    'keyboard',
    'versions in a long key history are reachable by keyboard and by URL',
    async (v, member) => {
      for (let at = 1; at <= 120; at++)
        await member.api('kv/put', { key: 'k', value: `value ${at}.` });
      await v.open('keys/k');
      await v.press(v.role('listbox'), 'h End');
      await v.sees('− value 70.');
      await v.open('keys/k@r10');
      await v.sees('− value 2.');
      await v.press('Newer', ']');
      await v.sees('− value 3.');
    },
  );

  walk(
    'keyboard',
    'creates and deletes a user, and grants and revokes a role',
    async (v, member) => {
      await v.open('access');
      await v.press('New role');
      await v.type('Name', '审计');
      await v.confirm('Save');
      await v.sees('Role 审计');
      await v.press('New user');
      for (const label of ['Name', 'Password', 'Confirm password']) await v.type(label, 'batch');
      await v.confirm('Save');
      await v.press('Grant role');
      await v.choose('Role', 'shop');
      await v.confirm('Grant');
      await v.menu('Role shop', 'Revoke role');
      await v.confirm('Revoke role');
      await v.sees('This user has no role');
      await v.menu('User batch', 'Delete user');
      await v.type(/^Type/, 'batch');
      await v.confirm('Delete');
      assert.deepEqual((await member.call('UserList', {})).users, ['checkout', 'monitor', 'root']);
    },
  );
});
