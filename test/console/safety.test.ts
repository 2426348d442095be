/** The console does only what was meant, for every user. The cases share one member and one tab. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { below } from '../../src/features/console/front-end/bytes/ranges.ts';
import { fill, putAll } from '../../tools/console/demo-data.ts';
import { ConsoleMember } from '../support/console/console-member.ts';
import { type Cases, runCases } from '../support/console/shared-cases.ts';
import type { Visitor } from '../support/console/visitor.ts';
import { ownCommand, run, temporaryFolder } from '../support/processes.ts';

const SECRET = '/registry/secrets/default/database';

async function importFile(v: Visitor, content: object | string): Promise<void> {
  const buffer = Buffer.from(typeof content === 'string' ? content : JSON.stringify(content));
  await v.page.getByLabel('File').setInputFiles({ name: 'k.json', mimeType: 'text/plain', buffer });
  await v.press('Preview');
}

const revisionOf = async (member: ConsoleMember) => (await member.call('Session', {})).revision;

const CASES: Cases = {
  'stray keystrokes after a save write nothing, and the notice names the key': async (
    v,
    member,
  ) => {
    await member.api('kv/put', { key: '/k', value: 'old' });
    await v.open('keys//k');
    await v.press('Edit');
    await v.type('Value', 'new');
    await v.confirm('Save');
    await v.sees('Updated /k');
    const revision = await revisionOf(member);
    await v.page.keyboard.type('u');
    await v.role('button', 'Undo').waitFor();
    await v.open('access');
    await v.seesNo('Updated /k');
    await v.page.keyboard.type('user');
    await v.open('keys');
    await v.role('button', 'New key').waitFor();
    await v.page.keyboard.type('nginx\n');
    await v.confirm('Cancel');
    await v.open('leases');
    await v.role('button', 'New lease').focus();
    await v.page.keyboard.down('Enter');
    await v.role('button', 'Grant').waitFor();
    await v.page.keyboard.down('Enter');
    await v.page.keyboard.up('Enter');
    // Fails if the held Enter has submitted the form.
    await v.type('TTL (seconds)', '5');
    await v.confirm('Cancel');
    assert.doesNotMatch(v.page.url(), /leases\/\w/);
    assert.deepEqual([await member.stored('/k'), await revisionOf(member)], ['new', revision]);
  },

  'a deleted key is restored -> with its lease, or only after a warning': async (v, member) => {
    const { ID } = await member.call('LeaseGrant', { TTL: 600 });
    await member.api('kv/put', { key: '/lock', value: 'me', lease: String(ID) });
    await member.api('kv/deleterange', { key: '/lock' });
    await v.open('keys//lock');
    await v.press('Restore');
    await v.confirm('Restore');
    assert.equal((await member.call('Range', { key: '/lock' })).kvs[0]?.lease, ID);
    await member.call('LeaseRevoke', { ID });
    await v.sees('was revoked by anonymous');
    await v.press('Restore');
    await v.sees('the key never expires');
    await v.press('Restore');
    assert.equal(await v.page.locator('dialog input:invalid').count(), 1);
    assert.equal(await member.stored('/lock'), undefined);
  },

  'undoing a deletion warns instead of writing the key if its lease was revoked': async (
    v,
    member,
  ) => {
    const { ID } = await member.call('LeaseGrant', { TTL: 600 });
    await member.api('kv/put', { key: '/locks/a', value: 'me', lease: String(ID) });
    await v.open('keys//locks/a');
    await v.press('Delete');
    await v.confirm('Delete');
    await v.press('Undo');
    await v.sees('Reverted /locks/a');
    assert.equal((await member.call('Range', { key: '/locks/a' })).kvs[0]?.lease, ID);
    await v.menu('/locks/', 'Delete folder');
    await v.sees('Leases are restored only while they exist');
    await v.type(/^Type/, '/locks/');
    await v.confirm('Delete');
    await member.call('LeaseRevoke', { ID });
    await v.press('Undo');
    await v.sees('the key never expires');
    assert.equal(await v.role('button', /^Apply/).count(), 0);
  },

  'deleting a folder too large for in-browser undo shows a working undo command': async (
    v,
    member,
  ) => {
    // As in the name of a systemd unit.
    const [folder, shownFolder] = [String.raw`/b\x2dg/`, String.raw`/b\\x2dg/`];
    const rows = Array.from({ length: 100 }, (_, at) => ({ key: `${folder}${at}`, value: '' }));
    await putAll(member.api, rows);
    // Only the reported size is enlarged: writing 128 MB would take too long.
    await v.page.route(/console\/summary/, async (route) =>
      route.fulfill({ json: { ...(await (await route.fetch()).json()), bytes: '128000001' } }),
    );
    await v.open(`keys/?in=${encodeURIComponent(folder)}`);
    await v.menu(shownFolder, 'Delete folder');
    await v.sees('The console cannot undo this');
    await v.seesNo('This can be undone');
    await v.type(/^Type/, shownFolder);
    await v.confirm('Delete');
    await v.page.unrouteAll();
    const line = await v.page.locator('.notice code').innerText();
    assert.equal(await member.stored(`${folder}7`), undefined);
    const result = await run('bash', [
      '-c',
      line.replace('etcdutl-ts', ownCommand('etcdutl-ts').join(' ')),
    ]);
    assert.equal(result.code, 0, result.stderr);
    assert.equal((await member.call('Page', { prefix: folder })).total, 100);
  },

  'CONSOLE-I5: Kubernetes objects -> no dialog and no call changes them': async (v, member) => {
    await v.open('keys/?in=/registry/secrets/');
    await v
      .role('row', /database/)
      .locator('i')
      .click();
    await v.press('Delete');
    await v.sees('Kubernetes objects are read-only');
    await v.confirm('Close');
    await v.menu('/registry/secrets/', 'Delete folder');
    await v.sees('Kubernetes objects are read-only');
    await v.confirm('Close');
    await v.menu('/registry/secrets/', 'Import');
    await importFile(v, { kvs: [{ key: btoa(SECRET), value: btoa('x') }] });
    await v.sees('Kubernetes object, read-only');
    await v.confirm('Close');
    const before = await revisionOf(member);
    await member.api('kv/deleterange', { key: '/registry/configmaps/default/web' });
    await v.open('keys/?in=/registry/');
    await v.menu('/registry/', 'Compare or restore…');
    await v.choose('Compare with the keys as of', 'a revision…');
    await v.type('Revision', String(before));
    await v.confirm('Compare');
    await v.sees('Kubernetes object, read-only');
    assert.equal(await v.role('button', /^Apply/).count(), 0);
    const { ID } = await member.call('LeaseGrant', { TTL: 600 });
    await member.api('kv/put', { key: '/custom/event', value: 'k8s\0', lease: String(ID) });
    await assert.rejects(member.call('LeaseRevoke', { ID }), /read-only in the console/);
    const customResources = [
      { key: '/registry/a.io/late', value: '{"allowHostPorts":false,"apiVersion":"a.io/v1"}' },
      { key: '/registry/a.io/cbor', value: Buffer.from('d9d9f7a0', 'hex') },
      { key: '/kubernetes.io/a.io/json', value: '{"apiVersion":"a.io/v1"}' },
    ];
    for (const row of customResources) await member.api('kv/put', row);
    await member.call('Txn', { success: [{ requestPut: { key: '/registry/app', value: '{}' } }] });
    for (const op of [
      ...customResources.map(({ key }) => ({ requestDeleteRange: { key } })),
      { requestPut: { key: SECRET } },
      { requestPut: { key: '/new', value: 'k8s\0' } },
      { requestDeleteRange: below('') },
      { requestTxn: { failure: [{ requestDeleteRange: { key: SECRET } }] } },
    ])
      await assert.rejects(member.call('Txn', { success: [op] }), /read-only in the console/);
    assert.match((await member.stored(SECRET)) ?? '', /made-up/);
  },

  'offered commands -> name the endpoint, and are absent for a key with NUL': async (v, member) => {
    await member.api('kv/put', { key: '\0tmp/1' });
    await v.open('keys/?in=%00tmp/');
    await v.menu('\\x00tmp/', 'Delete folder');
    await v.sees('Delete 1 key?');
    assert.equal(await v.page.locator('dialog .command').count(), 0);
    await v.confirm('Cancel');
    await v.open('keys/?in=/shop/');
    await v.menu('/shop/', 'Delete folder');
    await v.sees(`etcdctl --endpoints=http://${member.process.endpoint} del --prefix /shop/`);
    await v.confirm('Cancel');
    for (const place of ['live/?in=%00tmp/', 'live/%00tmp/1']) {
      await v.open(place);
      await v.sees('Watching.');
      assert.equal(await v.page.locator('.command').count(), 0);
    }
  },

  'the grant dialogs do not grant an empty prefix or a role by default': async (v, member) => {
    await v.open('access');
    await v.press('Grant permission');
    await v.sees('An empty prefix matches all keys');
    await v.press('Grant');
    await v.confirm('Cancel');
    await v.press('Grant role');
    assert.equal(await v.role('combobox', 'Role').inputValue(), '');
    assert.equal((await member.call('RoleGet', { role: 'shop' })).perm.length, 1);
  },

  'creating a key that already exists shows an error, and keeps the draft editable': async (
    v,
    member,
  ) => {
    await v.open('keys');
    await v.press('New key');
    await v.type('Key', '/shop/products/tea');
    await v.type('Value', '{"draft":1}');
    await v.press('Save');
    await v.sees('A key with this name already exists');
    await v.page.keyboard.press('Enter');
    await v.press('Format');
    await v.sees('"draft": 1');
    await v.confirm('Cancel');
    assert.match((await member.stored('/shop/products/tea')) ?? '', /"price":12/);
  },

  'an edit conflict keeps the draft, and merging preserves the formatting of the JSON value':
    async (v, member) => {
      await member.api('kv/put', { key: '/both', value: '{"a":1,"b":1}' });
      await v.open('keys//both');
      await v.press('Edit');
      await v.type('Value', '{"a":2,"b":1}');
      await member.api('kv/put', { key: '/both', value: '{"a":1,"b":3}' });
      await v.confirm('Save');
      await v.sees('The key was changed while you were editing');
      await v.page.keyboard.press('Enter');
      await v.sees('{"a":2,"b":1}');
      await v.confirm('Save');
      await v.confirm('Merge');
      await v.sees('{"a":2,"b":3}');
      assert.equal(await member.stored('/both'), '{"a":1,"b":3}');
      await v.press('Format');
      await v.sees('The JSON formatting (whitespace) also differs.');
      await v.confirm('Cancel');
    },

  'a truncated, malformed or plain-text import file is rejected with a specific error': async (
    v,
  ) => {
    await v.open('keys');
    await v.menu('All keys', 'Import');
    await importFile(v, { kvs: [{ key: btoa('a'), value: '' }], more: true, count: 5 });
    await v.sees('it has 1 of 5 keys');
    await importFile(v, '{"kvs":\n[}');
    await v.sees('line 2, column 2');
    await importFile(v, { kvs: [{ key: btoa('a'), value: 'true' }] });
    await v.sees('kvs[0].value is "true", which looks like plain text');
    assert.equal(await v.role('button', /^Apply/).count(), 0);
  },

  'a lease expires -> the history says so, and blames no user': async (v, member) => {
    const { ID } = await member.call('LeaseGrant', { TTL: 2 });
    await member.api('kv/put', { key: '/brief', lease: String(ID) });
    await v.open('keys//brief');
    await v.sees(/lease \w+ expired$/);
  },

  '"Reclaim space" succeeds with its defaults on a newly started member': async (v) => {
    await v.open('care');
    await v.press('Reclaim space');
    await v.confirm('Reclaim space');
    await v.sees(/reclaimable\s+Done/);
  },

  'with JWT, root changes access -> stays logged in; another user sees their own leases': async (
    v,
    member,
  ) => {
    const { ID } = await member.call('LeaseGrant', { TTL: 600 });
    await member.api('kv/put', { key: '/shop/session', lease: String(ID) });
    await member.enableAuth();
    await v.open('access');
    await v.logIn('root');
    for (const name of ['first', 'second']) {
      await v.press('New role');
      await v.type('Name', name);
      await v.confirm('Save');
      await v.role('link', name).waitFor();
    }
    await v.press('Log out root');
    await v.press('Log out');
    await v.logIn('checkout');
    await v.open('leases');
    await v.sees('/shop/session');
    await v.role('heading', '1 lease').waitFor();
  },
};

it('console actions make only the changes that the user intended', async (t) => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'key'), 'a secret that is long enough for HS256');
  const jwt = `--auth-token=jwt,sign-method=HS256,priv-key=${join(folder, 'key')}`;
  const member = await ConsoleMember.start(t, [jwt], { folder });
  await fill(member.api);
  await runCases(t, member, CASES);
});
