/** No change is lost or left behind without a word, whatever other clients and the members do meanwhile. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { jsonApi } from '../../tools/console/demo-data.ts';
import { ConsoleMember } from '../support/console/console-member.ts';
import { type Cases, runCases } from '../support/console/shared-cases.ts';
import { countOf, deleteFolder, grant, hold, leaseOf, preview } from '../support/console/steps.ts';
import { Visitor } from '../support/console/visitor.ts';

/** Kills the member after it has applied the next transaction but `passed`, and drops the response. */
async function importAndKill(v: Visitor, member: ConsoleMember, passed: number): Promise<void> {
  await v.role('button', /^Apply/).waitFor();
  let count = 0;
  await v.page.route(/kv\/txn/, async (route) => {
    if (count++ !== passed) return route.continue();
    await route.fetch();
    await member.process.kill();
    await route.abort();
  });
  await v.confirm(/^Apply/);
  await v.sees('may or may not have been applied');
  await v.page.unrouteAll();
  await member.process.restart();
}

const CASES: Cases = {
  'swapped INI sections are not merged with an edit in one of them': async (v, member) => {
    const section = (name: string, port: number) => `[${name}]\nhost=h\nport=${port}\ntls=on\n`;
    await member.api('kv/put', { key: '/ini', value: section('a', 1) + section('b', 1) });
    await v.open('keys//ini');
    await v.press('Edit');
    await v.type('Value', section('b', 1) + section('a', 1));
    await member.api('kv/put', { key: '/ini', value: section('a', 2) + section('b', 1) });
    await v.confirm('Save');
    await v.confirm('Merge');
    await v.sees('could not be merged safely');
    await v.sees('+ port=2');
    await v.press('Save');
    await v.sees('still contains conflict markers');
    await v.confirm('Cancel');
  },

  'a folder undo leaves out a key that was written again, and says so': async (v, member) => {
    for (const key of ['/f/a', '/f/b']) await member.api('kv/put', { key, value: 'old' });
    await deleteFolder(v, '/f/');
    await v.confirm('Delete');
    await member.api('kv/put', { key: '/f/b', value: 'newer' });
    await v.press('Undo');
    await v.sees('Another client has changed this key');
    await v.confirm('Apply 1 change');
    await v.sees('Restored /f/a. Left out: /f/b');
    assert.deepEqual([await member.stored('/f/a'), await member.stored('/f/b')], ['old', 'newer']);
  },

  'a cancelled save is reported, and leaves the next editor alone': async (v, member) => {
    await v.open('keys//f/a');
    await v.press('Edit');
    await v.type('Value', 'slow');
    const release = await hold(v, /kv\/txn/, 0);
    await v.press('Save');
    await v.confirm('Cancel');
    await v.pick('row', /^b/);
    await v.role('heading', '/f/b').waitFor();
    await v.press('Edit');
    await v.type('Value', 'second draft');
    release();
    await v.page.getByText('Saved /f/a: it was too late to cancel').waitFor();
    await v.page.unrouteAll();
    await v.confirm('Save');
    assert.equal(await member.stored('/f/b'), 'second draft');
  },

  'a key leaves its lease only after the dialog has said so': async (v, member) => {
    const [old, other] = [await grant(member), await grant(member)];
    await member.api('kv/put', { key: '/leased', lease: String(old) });
    await v.open(`leases/${other}`);
    await v.menu(/^More actions/, 'Attach key');
    await v.type('Key', '/leased');
    await v.confirm('Attach key');
    await v.sees(new RegExp(`taken from lease 0*${old.toString(16)}`));
    assert.equal(await leaseOf(member, '/leased'), old);
    await v.confirm('Attach key');
    assert.equal(await leaseOf(member, '/leased'), other);
    await v.open('keys');
    await v.press('New key');
    await v.type('Key', '/leased');
    await v.confirm('Save');
    await v.sees('will be detached from lease');
    await v.confirm('Overwrite');
    assert.equal(await leaseOf(member, '/leased'), 0n);
  },

  'an undo covers the transaction that was in doubt, also after Continue': async (v, member) => {
    await preview(v, '/k/', 400);
    await importAndKill(v, member, 1);
    await v.sees('Stopped after 128 of 400 keys');
    await member.api('kv/put', { key: '/k/100399', value: 'theirs' });
    await v.press('Continue');
    await v.confirm('Apply 143 changes');
    await v.sees('Imported /k/100000 and 398 other keys. Left out: /k/100399');
    await v.press('Undo');
    await v.sees('Reverted /k/100000 and 398 other keys');
    assert.equal(await countOf(member, '/k/'), 1);
    await preview(v, '/first/', 200);
    await importAndKill(v, member, 0);
    await v.press('Undo');
    await v.sees('Reverted /first/100000 and 127 other keys');
    assert.equal(await countOf(member, '/first/'), 0);
  },

  "the undo of a transaction in doubt leaves another client's writes alone": async (v, member) => {
    const importInDoubt = async (prefix: string, isApplied: boolean): Promise<void> => {
      await preview(v, prefix, 3);
      await v.role('button', /^Apply/).waitFor();
      await v.page.route(/kv\/txn/, async (route) => {
        if (isApplied) await route.fetch();
        await route.abort();
      });
      await v.confirm(/^Apply/);
      await v.page.unrouteAll();
      await member.api('kv/put', { key: `${prefix}100001`, value: 'a value' });
    };
    await importInDoubt('/lost/', false);
    await v.press('Undo');
    await v.sees(/nothing to undo/i);
    assert.equal(await member.stored('/lost/100001'), 'a value');
    await importInDoubt('/applied/', true);
    await member.api('kv/deleterange', { key: '/applied/100000' });
    await v.press('Undo');
    await v.sees(/^Reverted \/applied\/100002/);
    assert.equal(await member.stored('/applied/100001'), 'a value');
  },
};

it('the console loses no change', async (t) => {
  await runCases(t, await ConsoleMember.start(t), CASES);
});

it('a leader fails during a save and an import -> each key is written once, and can be undone', async (t) => {
  const [member, second, third] = await ConsoleMember.startThree(t);
  await member.api('kv/put', { key: '/k', value: 'old' });
  await Visitor.visit(t, member, async (v) => {
    /** Freezes the leader as the transaction after `passed` others leaves the browser. */
    const failLeader = async (leader: typeof second, passed: number): Promise<void> => {
      const { header } = await jsonApi(`http://${leader.endpoint}`)<{
        header: { member_id: string };
      }>('kv/range', { key: '/k' });
      await member.call('MakeLeader', { id: BigInt(header.member_id) });
      let count = 0;
      await v.page.route(/kv\/txn/, async (route) => {
        if (count++ === passed) leader.signal('SIGSTOP');
        await route.continue();
      });
    };
    /** Whether a write fails depends on when its member notices the failure. Resolves to true if it has. */
    const isInDoubt = async (success: string): Promise<boolean> => {
      const doubt = v.page.getByText('may or may not have been applied');
      await doubt.or(v.page.getByText(success)).waitFor();
      await v.page.unrouteAll();
      return doubt.isVisible();
    };
    await v.open('keys//k');
    await v.press('Edit');
    await v.type('Value', 'new');
    await failLeader(second, 0);
    await v.press('Save');
    if (await isInDoubt('Updated /k')) await v.confirm('Save');
    second.signal('SIGCONT');
    const [saved] = (await member.call('Range', { key: '/k' })).kvs;
    assert.deepEqual([saved?.value, saved?.version], ['new', 2]);

    await preview(v, '/i/', 400);
    await v.role('button', 'Apply 400 changes').waitFor();
    await failLeader(third, 1);
    await v.press('Apply 400 changes');
    if (await isInDoubt('Imported')) {
      await v.press('Continue');
      await v.confirm('Apply 272 changes');
    }
    third.signal('SIGCONT');
    await v.sees('Imported /i/100000 and 399 other keys');
    assert.equal(await countOf(member, '/i/'), 400);
    await v.press('Undo');
    await v.sees('Reverted /i/100000 and 399 other keys');
    assert.equal(await countOf(member, '/i/'), 0);
  });
});
