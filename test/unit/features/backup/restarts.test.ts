import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { generateIdentity, identityToRecipient } from 'age-encryption';
import { BackupError } from '../../../../src/features/backup/backup-error.ts';
import { SNAPSHOTS_KEPT } from '../../../../src/features/backup/retention.ts';
import type { BackupStore } from '../../../../src/features/backup/store.ts';
import { memoryStore } from '../../../sim/memory-store.ts';
import { SimMember } from '../../../sim/sim-member.ts';
import type { BackupSettings, Files } from '../../../support/backed-up-member.ts';
import {
  assertRestores,
  named,
  production,
  seriesOf,
  snapshotsOf,
  start,
  upTo,
  valueAt,
  YEAR_MS,
} from '../../../support/backup-fixtures.ts';
import { written } from '../../../support/server/requests.ts';

describe('backups: restarts', () => {
  const RARELY = { backupIntervalMs: YEAR_MS };
  const restart = (sim: SimMember, files: Files, settings: BackupSettings = RARELY) => {
    sim.crash('kill');
    return start(sim, files, settings);
  };

  it('BACKUP-I13: a crash loop, with and without writes -> no further snapshot, and every revision restores', async () => {
    const { files, member } = await production(2, RARELY);
    for (const value of upTo(3, 6)) {
      await (await restart(member.sim, files)).idle();
      await (await restart(member.sim, files)).step(value);
    }
    assert.deepEqual(snapshotsOf(files).flat(), [2]);
    await assertRestores(files, upTo(2, 6));
    assert.equal(await valueAt(files), '6');
  });

  it('BACKUP-I13: a crash loop uploads at most three unverified snapshots', async () => {
    const files: Files = new Map();
    const inner = memoryStore(files);
    const store: BackupStore = {
      ...inner,
      write: (name, content) =>
        name.endsWith('.verified')
          ? Promise.reject(new BackupError('BACKUP_STORE', 'not reached'))
          : inner.write(name, content),
    };
    const { sim } = await start(new SimMember(1), files);
    for (const value of upTo(2, 7)) {
      const member = await restart(sim, files, { ...RARELY, store });
      await written(sim, 'k', String(value));
      assert.match(String(await member.idle()), value <= 4 ? /not reached/ : /never verified/);
    }
    assert.deepEqual(snapshotsOf(files).flat(), [2, 3, 4]);
    await assertRestores(files, upTo(2, 7));
    const member = await restart(sim, files);
    await sim.pass(600_000);
    await member.step(8);
    assert.deepEqual(snapshotsOf(files).flat(), [2, 3, 4, 8]);
  });

  it('BACKUP-I13: uptime accumulates over short runs, so old series expire', async () => {
    const settings = { backupIntervalMs: 2500, backupRetentionMs: 1 };
    const { files, member } = await production(2, settings);
    for (let value = 3; value < 27; value += 2)
      await (await restart(member.sim, files, settings)).step(value, value + 1);
    assert.equal(snapshotsOf(files).flat().length, SNAPSHOTS_KEPT);
    assert.ok(seriesOf(files).length < 10);
    assert.equal(await valueAt(files), '26');
  });

  it('BACKUP-I13: a restart with other recipients -> a new snapshot, which the new key restores', async () => {
    const [lost, identity] = [await generateIdentity(), await generateIdentity()];
    const settingsFor = async (key: string) => ({
      ...RARELY,
      recipients: [await identityToRecipient(key)],
    });
    const { files, member } = await production(2, await settingsFor(lost));
    for (const value of [3, 4])
      await (await restart(member.sim, files, await settingsFor(identity))).step(value);
    assert.deepEqual(snapshotsOf(files), [[2], [3], []]);
    assert.equal(await valueAt(files, { identities: [identity] }), '4');
  });

  it('BACKUP-I6 BACKUP-I13: a file of the previous series vanishes, before or after the restart -> a new snapshot', async () => {
    for (const pattern of [/db$/, /-r3-.*log/]) {
      for (const isBefore of [true, false]) {
        const { files, member } = await production(4, RARELY);
        if (isBefore) files.delete(named(files, pattern));
        const restarted = await restart(member.sim, files);
        await restarted.step(5);
        if (!isBefore) files.delete(named(files, pattern));
        await restarted.step(6);
        assert.equal(await valueAt(files), '6');
      }
    }
  });

  it('BACKUP-I13: a clone whose original keeps running -> takes a snapshot of its own', async () => {
    const { files, member } = await production(2, RARELY);
    const clone = await start(member.clone(2), files, RARELY);
    await clone.step('clone');
    await member.idle();
    await clone.idle();
    assert.equal(await valueAt(files, { series: seriesOf(files)[1]?.name ?? 'none' }), 'clone');
  });

  it('BACKUP-I19: a restart with another location -> its log has no old value from the WAL, and restores', async () => {
    const { files, member } = await production(2, RARELY);
    await member.step('the secret', 4);
    const other: Files = new Map();
    await member.sim.stop();
    await (await start(member.sim, other, RARELY)).step(5, 6);
    const hasSecret = (some: Files) =>
      [...some].some(
        ([name, bytes]) => name.endsWith('.log') && Buffer.from(bytes).includes('the secret'),
      );
    assert.deepEqual([hasSecret(files), hasSecret(other)], [true, false]);
    await (await restart(member.sim, other)).step(7);
    await assertRestores(other, upTo(5, 7));
  });
});
