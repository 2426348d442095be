/** What the rows of each list say after a change. The cases share one member and one tab. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { below } from '../../src/features/console/front-end/bytes/ranges.ts';
import { ConsoleMember } from '../support/console/console-member.ts';
import { type Cases, runCases } from '../support/console/shared-cases.ts';
import { freePort } from '../support/processes.ts';

const KEYS = '[role=rowgroup] [role=row]';

const CASES: Cases = {
  'keys, folders and versions follow other clients and the console': async (v, member) => {
    for (const name of ['alpha', 'beta', 'gamma'])
      await member.api('kv/put', { key: `/m/${name}`, value: 'v' });
    await v.open('keys/?in=/m/');
    await v.seesRows(KEYS, 'alpha 1 B 2', 'beta 1 B 3', 'gamma 1 B 4');
    await member.api('kv/deleterange', { key: '/m/alpha' });
    await member.api('kv/put', { key: '/m/gamma', value: 'longer' });
    await member.api('kv/put', { key: '/n/a', value: 'v' });
    await v.seesRows(KEYS, 'beta 1 B 3', 'gamma 6 B 6');
    await v.seesRows('[role=treeitem]', 'All keys', '/m/ 2', '/n/ 1');
    await v.role('grid').press('Enter');
    await v.role('heading', '/m/beta').waitFor();
    await v.press('New key');
    await v.type('Key', '/m/a');
    await v.confirm('Save');
    await v.seesRows(KEYS, 'a 0 B 8', 'beta 1 B 3', 'gamma 6 B 6');
    await v.press('Edit');
    await v.type('Value', 'four');
    await v.confirm('Save');
    await v.seesRows(KEYS, 'a 4 B 9', 'beta 1 B 3', 'gamma 6 B 6');
    await v.seesRows('.versions > *', /^9 /, /^8 /);
    await v.press('Delete');
    await v.confirm('Delete');
    await v.seesRows(KEYS, 'beta 1 B 3', 'gamma 6 B 6');
    await v.seesRows('.versions > *', /^10 Deleted/, /^9 /, /^8 /);
  },

  'search results follow other clients': async (v, member) => {
    await v.open('keys/?in=/m/');
    await v.type('Search keys', 'eta');
    await v.seesRows('.hits a.line', '/m/beta');
    await member.api('kv/deleterange', { key: '/m/beta' });
    await member.api('kv/put', { key: '/m/zeta' });
    await v.seesRows('.hits a.line', '/m/zeta', '/m/beta deleted');
  },

  'leases follow a revocation and a new key': async (v, member) => {
    for (const ID of [1n, 2n]) await member.call('LeaseGrant', { ID, TTL: 600 });
    await v.open('leases');
    await v.seesRows('tbody tr', /^0{15}2 \S+ 0:10:00$/, /^0{15}1 \S+ 0:10:00$/);
    await member.api('kv/put', { key: '/held', lease: '1' });
    await v.menu(/^More actions/, 'Revoke lease');
    await v.confirm('Revoke lease');
    await v.seesRows('tbody tr', /^0{15}1 \S+ 0:10:00 \/held$/);
  },

  'the usage report follows a new measurement': async (v, member) => {
    const rows = '[aria-label^=Largest] .row-name';
    await v.open('usage//n/');
    await v.seesRows(rows, '/n/*', '/n/a');
    await member.api('kv/put', { key: '/n/b', value: 'v'.repeat(5000) });
    await v.press('Measure again');
    await v.seesRows(rows, '/n/*', '/n/b', '/n/a');
  },

  'users and permissions follow changes, and a check stays with its user': async (v, member) => {
    const perm = { permType: 0, ...below('/m/') };
    for (const name of ['alice', 'bob']) await member.call('UserAdd', { name, password: name });
    await member.call('RoleAdd', { name: 'reader' });
    await member.call('RoleGrantPermission', { name: 'reader', perm });
    await member.call('UserGrantRole', { user: 'bob', role: 'reader' });
    await v.open('access');
    await v.choose('User', 'bob');
    await v.type('Key', '/m/a');
    await v.press('Check');
    await v.sees('Allowed by role reader');
    await v.press('New user');
    await v.type('Name', 'adam');
    for (const label of ['Password', 'Confirm password']) await v.type(label, 'adam');
    await v.confirm('Save');
    await v.seesRows('.columns a.line', 'adam', 'alice', 'bob', 'reader');
    assert.equal(await v.role('combobox', 'User').inputValue(), 'bob');
    await v.sees('Allowed by role reader');
    await v.open('access/user/bob');
    await v.seesRows('.permission', 'read Prefix /m/ Revoke');
    await v.menu('User bob', 'Delete user');
    await v.type(/^Type/, 'bob');
    await v.confirm(/^Delete/);
    await v.seesRows('.columns a.line', 'adam', 'alice', 'reader');
    await v.seesNo('Allowed by role');
    await v.open('access/role/reader');
    await v.press('Revoke');
    await v.confirm('Revoke');
    await v.seesRows('.permission');
  },

  'the results of "Reclaim space" end with a new alarm, and when the page is left': async (
    v,
    member,
  ) => {
    const reclaim = async (): Promise<void> => {
      await v.press('Reclaim space');
      await v.confirm('Reclaim space');
      await v.seesRows('.steps li:last-child .tag', /Done|Not raised/);
    };
    await v.open('care');
    await reclaim();
    const { member: memberID } = await member.call('Session', {});
    await member.call('Alarm', { action: 1, memberID, alarm: 1 });
    await v.sees('Reads and deletes still work');
    assert.equal(await v.page.locator('.steps .tag').count(), 0);
    await reclaim();
    await v.sees('There is no NOSPACE alarm');
    await v.open('leases');
    await v.sees('/held');
    await v.open('care');
    await v.sees('There is no NOSPACE alarm');
    assert.equal(await v.page.locator('.steps .tag').count(), 0);
  },

  'members follow an addition and a removal': async (v, member) => {
    const peerURLs = [`http://127.0.0.1:${await freePort()}`];
    await v.open('cluster');
    await v.seesRows('.members tbody tr', /^m1/);
    const added = await member.call('MemberAdd', { peerURLs, isLearner: true });
    await v.seesRows('.members tbody tr', /Not started.*Learner/, /^m1/);
    await member.call('MemberRemove', { ID: added.member?.ID ?? 0n });
    await v.seesRows('.members tbody tr', /^m1/);
  },
};

it('every list shows what is there now', async (t) => {
  await runCases(t, await ConsoleMember.start(t), CASES);
});
