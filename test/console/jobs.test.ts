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

async function downloaded(visitor: Visitor, button: string): Promise<Buffer> {
  const [download] = await Promise.all([
    visitor.page.waitForEvent('download'),
    visitor.press(button),
  ]);
  return readFileSync(await download.path());
}

for (const hands of ['mouse', 'keyboard'] as const) {
  describe(`the ten jobs by ${hands}`, () => {
    const audited = (visitor: Visitor) =>
      hands === 'mouse' ? visitor.isAccessible() : Promise.resolve();

    walk(hands, '1: look at a key and its past', async (v, member) => {
      await v.open();
      await v.press(/Find or do/, 'Control+k');
      await v.type('Find or do…', 'ts/te');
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

    walk(hands, '2: who changed it, and why did it vanish', async (v, member, lease) => {
      await member.enableAuth();
      await (await member.apiOf('checkout'))('kv/deleterange', { key: TEA });
      await member.api('lease/revoke', { ID: lease });
      await v.open('keys');
      await v.logIn('root');
      await v.type('Find in names', 'tea');
      await v.press(v.role('link', /tea deleted/));
      await v.sees(/Deleted .*, checkout, through m1/);
      await v.sees(/Audit log of m1: .* checkout, from 127\.0\.0\.1:\d+/);
      await v.type('Find in names', 'web/1');
      await v.press(v.role('link', /web\/1/));
      await v.sees(`with lease ${BigInt(lease).toString(16)}, which ended`);
    });

    walk(hands, '3: browse by prefix', async (v, member) => {
      await putAll(
        member.api,
        Array.from({ length: 100_000 }, (_, at) => ({
          key: `/many/a:b/k${100_000 + at}`,
          value: '',
        })),
      );
      await v.open();
      await v.press(v.role('link', 'Keys'), 'g k');
      await v.pick('treeitem', /^\/many\/a:b\/ 100,000/);
      await v.sees('100,000 keys');
      await v.pick('row', /^k100003/);
      await v.sees('The value is empty.');
      if (hands === 'keyboard') await v.page.keyboard.press('End');
      else await v.page.mouse.wheel(0, 28 * 50_000);
      const far = hands === 'keyboard' ? 'k199999' : 'k150001';
      await v.sees(far);
      await member.api('kv/deleterange', { key: '/many/a:b/k101', range_end: '/many/a:b/k102' });
      await v.sees('99,000 keys');
      await v.sees(far);
      await v.press('Settings');
      await v.type('Separator of folders', ':');
      await v.confirm('Save');
      await v.role('treeitem', /^\/many\/a: 99,000/).waitFor();
    });

    walk(hands, "4: edit without losing anybody's change", async (v, member) => {
      await v.open(`keys/${TEA}`);
      await v.press('Edit', 'e');
      await v.type('Value', tea(13));
      await v.sees(/\+\s+"price": 13/);
      await audited(v);
      await member.api('kv/put', { key: TEA, value: tea(12, 39) });
      await v.press('Save', 'Control+Enter');
      await v.sees('Somebody saved first');
      await audited(v);
      assert.equal(await member.stored(TEA), tea(12, 39));
      await v.confirm('Merge');
      await v.role('textbox', 'Value').waitFor();
      await v.confirm('Save');
      assert.equal((await member.stored(TEA))?.replace(/\s/g, ''), tea(13, 39));
      await v.press('Undo', 'u');
      await v.sees(/−\s+"price": 13/);
      assert.equal(await member.stored(TEA), tea(12, 39));
    });

    walk(hands, '5: watch live', async (v, member) => {
      await v.open('keys/?in=/shop/');
      await v.press('Watch folder', 'w');
      await v.sees('Watching.');
      await member.api('kv/put', { key: TEA, value: tea(20) });
      await v.sees(/\+\s+"price": 20/);
      await v.press('Pause', 'p');
      await member.api('kv/put', { key: TEA, value: tea(21) });
      await v.press('Go on', 'p');
      await v.sees('2 changes');
      await putAll(
        member.api,
        Array.from({ length: 1000 }, (_, at) => ({ key: `/shop/flood/${at}`, value: 'x' })),
      );
      await v.sees('1,002 changes');
      await v.sees('were only counted');
      await v.type('Keys that contain', 'tea');
      await v.sees(/\+\s+"price": 21/);
      await v.type('Prefix', TEA);
      await v.type('From revision', '3');
      await v.press('Watch');
      await v.sees('5 changes');
    });

    walk(hands, '6: leases and what hangs on them', async (v, member) => {
      await v.open('keys//services/web/1');
      await v.press(v.role('link', /^Lease \w+/));
      await v.sees('/services/web/2');
      await v.press('New lease', 'n');
      await v.confirm('Grant');
      await v.sees('0:01:00');
      await v.press('Attach a key');
      await v.type('Key', TEA);
      await v.confirm('Attach a key');
      await v.sees(TEA);
      await v.press('Keep alive once');
      await v.sees('Done');
      await v.press('Revoke');
      await v.sees('This deletes 1 key.');
      await v.confirm('Revoke');
      assert.equal(await member.stored(TEA), undefined);
    });

    it('7: is the cluster well', async (t) => {
      const [member, , third] = await ConsoleMember.startThree(t, [
        '--quota-backend-bytes=3000000',
      ]);
      await assert.rejects(async () => {
        for (;;) await member.api('kv/put', { key: 'k', value: Buffer.alloc(100_000) });
      }, /space exceeded/);
      await Visitor.visit(t, { url: member.url, hands }, async (v) => {
        await v.open();
        await v.sees('(NOSPACE)');
        await v.press('Make room');
        await v.press('Do all steps');
        await v.choose('Give up history from before', 'now');
        await v.confirm('Make room');
        await v.sees('There is no NOSPACE alarm.');
        await member.api('kv/put', { key: 'k', value: 'fits' });
        await v.press(v.role('link', 'Cluster'), 'g c');
        await v.sees(/All is well|disk of m. is slow/);
        const { members, leader } = await member.call('Members', {});
        const next = members.find(({ id, name }) => id !== leader && name !== 'm3');
        await v.press(`More for ${next?.name}`);
        await v.press('Make leader');
        await v.confirm('Make leader');
        await v.role('row', new RegExp(`^${next?.name} (this one )?leader`)).waitFor();
        await third.kill();
        await v.sees('m3 does not answer.');
        await v.press(v.page.locator('td').getByRole('button', { name: 'Remove' }));
        await v.sees('That is no majority.');
        await v.confirm('Close');
        await v.press('Remove');
        await v.type(/^Type m3/, 'm3');
        await v.confirm('Remove');
        await v.seesNo('m3 does not answer.');
      });
    });

    walk(hands, '8: who may do what', async (v, member) => {
      await v.open('access');
      await v.sees('All below /shop/');
      await v.choose('Right', 'write');
      await v.type('Key', '/config/x');
      await v.press('Ask');
      await v.sees('No: no role of checkout allows it.');
      await v.press('Allow keys');
      await v.type('Key', '/config/');
      await v.choose('Right', 'write');
      await v.confirm('Grant');
      await v.sees('Yes, by role shop: All below /config/');
      await v.press('Turn auth on');
      await v.press('Turn auth on');
      assert.equal((await member.call('Session', {})).isAuthEnabled, false);
      for (const label of ['New password of root', 'Once more']) await v.type(label, 'secret');
      for (const check of [/I have kept/, /Every client/])
        await v.press(v.role('checkbox', check), 'Space');
      await audited(v);
      await v.confirm('Turn auth on');
      await v.sees('Auth is on');
      await (await member.apiOf('checkout'))('kv/put', { key: '/config/x' });
    });

    walk(hands, '9: compact, defragment, take a backup', async (v) => {
      await v.open('care');
      await v.press('Compact');
      await v.press('Compact');
      await v.sees('knows times only since its start');
      await v.choose('Give up history from before', 'a revision…');
      await v.type('Revision', '4');
      await v.confirm('Compact');
      await v.sees('Revisions 4 to 7 are kept.');
      await v.press('Defragment');
      await v.sees(/can be freed\s+Done/);
      const file = await downloaded(v, 'Download a snapshot');
      assert.deepEqual(
        createHash('sha256').update(file.subarray(0, -32)).digest(),
        file.subarray(-32),
      );
    });

    walk(hands, '10: what did Kubernetes store', async (v) => {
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
      await v.sees('This is a Kubernetes secret.');
      assert.doesNotMatch(await v.page.content(), /made-up|bWFkZS11cA/);
      await v.press('Show it');
      await v.sees('bWFkZS11cA==');
    });
  });
}

describe('beyond the jobs', () => {
  walk(
    'mouse',
    'a folder is deleted -> only by its name and if unchanged; undo and import bring it back',
    async (v, member) => {
      const remove = async (word: string): Promise<void> => {
        await v.type(/^Type/, word);
        await v.press('Delete');
      };
      await v.open('keys/?in=/shop/');
      await v.press(/^More for/);
      const file = await downloaded(v, 'Export folder');
      await v.press('Delete folder');
      await remove('/shop');
      await v.sees('Nothing was done.');
      await member.api('kv/put', { key: TEA, value: tea(1) });
      await remove('/shop/');
      await v.sees('somebody has written meanwhile');
      await v.confirm('Cancel');
      await v.press('Delete folder');
      await remove('/shop/');
      await v.sees('No keys here yet.');
      await v.press('Undo');
      await v.sees('Different from now: 67 keys.');
      await v.isAccessible();
      await v.confirm('Change 67 keys');
      assert.equal(await member.stored(TEA), tea(1));
      await v.press('Import');
      await v.page
        .getByLabel('File')
        .setInputFiles({ name: 'keys.json', mimeType: 'application/json', buffer: file });
      await v.confirm('Compare');
      await v.confirm('Change 1 key');
      assert.equal(await member.stored(TEA), tea(12));
    },
  );

  walk(
    'mouse',
    'a login ends during an edit -> the draft stays, and so do its line ends',
    async (v, member) => {
      await member.api('kv/put', { key: TEA, value: '\ufeffa\r\nb\r\n' });
      await member.enableAuth();
      await v.open(`keys/${TEA}`);
      await v.logIn('checkout');
      await v.press('Edit');
      await v.role('textbox', 'Value').press('Control+End');
      await v.page.keyboard.type('c\n');
      await member.api('auth/user/changepw', { name: 'checkout', password: 'checkout' });
      await v.logIn('checkout');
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
    'a long history -> each version can be reached, and has an address',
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

  walk('keyboard', 'a user and a role are made, joined and deleted', async (v, member) => {
    await v.open('access');
    await v.press('New role');
    await v.type('Name', '审计');
    await v.confirm('Save');
    await v.sees('Role 审计');
    await v.press('New user');
    for (const label of ['Name', 'Password', 'Once more']) await v.type(label, 'batch');
    await v.confirm('Save');
    await v.press('Give a role');
    await v.confirm('Grant');
    await v.press('Take from this user');
    await v.sees('This user has no role');
    await v.press('Delete');
    await v.type(/^Type/, 'batch');
    await v.confirm('Delete');
    assert.deepEqual((await member.call('UserList', {})).users, ['checkout', 'monitor', 'root']);
  });
});
