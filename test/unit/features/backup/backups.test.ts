import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { generateHybridIdentity, generateIdentity, identityToRecipient } from 'age-encryption';
import { concatBytes, fromLatin1, latin1 } from '../../../../src/base/bytes.ts';
import { timeOf } from '../../../../src/etcdutl/commands/restore-target.ts';
import { BackupError } from '../../../../src/features/backup/backup-error.ts';
import { descendantOf } from '../../../../src/features/backup/choose-series.ts';
import { checkRecipients, parseIdentities } from '../../../../src/features/backup/encryption.ts';
import { loadCatalog } from '../../../../src/features/backup/manifest.ts';
import { RecentEntries } from '../../../../src/features/backup/recent-entries.ts';
import { SNAPSHOTS_KEPT } from '../../../../src/features/backup/retention.ts';
import { type BackupStore, gather } from '../../../../src/features/backup/store.ts';
import { backupLocation } from '../../../../src/member/config/backup-url.ts';
import { propose } from '../../../../src/member/runtime/tasks/async-calls.ts';
import { appendChecksum } from '../../../../src/member/state-transfer/append-checksum.ts';
import {
  AuthUserAddRequest,
  Entry,
  InternalAuthenticateRequest,
} from '../../../../src/pb/index.ts';
import { memoryStore } from '../../../sim/memory-store.ts';
import { SimMember } from '../../../sim/sim-member.ts';
import { type Files } from '../../../support/backed-up-member.ts';
import {
  assertRestores,
  named,
  production,
  relationsOf,
  seriesOf,
  snapshotsOf,
  start,
  upTo,
  valueAt,
  YEAR_MS,
} from '../../../support/backup-fixtures.ts';
import { withRestored } from '../../../support/restored.ts';
import { written } from '../../../support/server/requests.ts';

const CLASSIC_RECIPIENT = 'age1k8k5ydj6swfr97n6remkjta3jfnkdzn905k4xzj6wuwhljzpqvuq5aztsp';

describe('backups: histories', () => {
  it('BACKUP-I1: a crash before a write is archived -> the next series includes it', async () => {
    const { files, member } = await production(2);
    await written(member.sim, 'k', '3');
    await written(member.sim, 'k', '4');
    await member.sim.pass(500);
    member.sim.crash('power');
    await (await start(member.sim, files)).step(5);
    assert.deepEqual(await relationsOf(files), [undefined, 'restart']);
    await assertRestores(files, upTo(2, 5));
  });

  it('BACKUP-I1: a crash after a raft snapshot that the backup has not reached -> still one history', async () => {
    const { files, member } = await production(2);
    for (const value of upTo(3, 40)) await written(member.sim, 'k', String(value));
    await member.sim.pass(500);
    member.sim.crash('power');
    const restarted = await start(member.sim, files);
    await restarted.step(41);
    assert.ok(member.sim.files.list('/data/member/snap').some((name) => name.endsWith('.snap')));
    assert.deepEqual(await relationsOf(files), [undefined, 'restart']);
    await assertRestores(files, [2, 3, 20, 40, 41]);
  });

  it('BACKUP-I4: a clone, and a restart with the clock set back -> needs --series', async () => {
    const { files, member } = await production(3);
    const disk = member.clone(2);
    member.sim.crash('kill');
    const original = await start(member.sim, files);
    await original.step(4);
    await (await start(disk, files)).step('clone');
    original.stepClock(-YEAR_MS);
    await original.step(5);
    await assert.rejects(valueAt(files), /overlap in time/);
  });

  it('BACKUP-I4: a revision that only a clone has -> restored only with --series', async () => {
    const { files, member } = await production(3);
    const clone = await start(member.clone(2), files);
    await clone.step(4);
    await member.idle();
    await clone.step(5);
    await assert.rejects(valueAt(files, { revision: 5 }), /choose one with --series/);
    await assertRestores(files, [5], seriesOf(files)[1]?.name);
  });

  it('BACKUP-I1 BACKUP-I4: a clone gets its own series; each restores with --series', async () => {
    const { files, member } = await production(4);
    const clone = await start(member.clone(2), files);
    for (const revision of upTo(5, 7)) {
      await clone.step(`clone ${revision}`);
      await member.step(revision);
    }
    const [own, other] = seriesOf(files).map(({ name }) => name) as [string, string];
    for (const wish of [{}, { revision: 6 }, { atMs: member.wallMs }])
      await assert.rejects(valueAt(files, wish), /overlap in time.*--series/);
    await assertRestores(files, upTo(2, 7), own);
    assert.equal(await valueAt(files, { series: other }), 'clone 7');
  });

  it('BACKUP-I4: a revision that the original has deleted -> not taken from a clone that still has it', async () => {
    for (const isRestarted of [false, true]) {
      const { files, member } = await production(4, { backupRetentionMs: 1 });
      const clone = await start(member.clone(2), files);
      await clone.step('clone 5', 'clone 6');
      await member.step(5, 6);
      if (isRestarted) member.sim.crash('kill');
      const original = isRestarted
        ? await start(member.sim, files, { backupRetentionMs: 1 })
        : member;
      await original.step(...upTo(7, 20));
      await assert.rejects(valueAt(files, { revision: 6 }), /does not cover the requested time/);
      await assertRestores(files, [20]);
    }
  });

  it('BACKUP-I4: an idle cluster and its clone -> overlap found despite clock skew', async () => {
    const { files, member } = await production(2, { backupIntervalMs: YEAR_MS });
    const clone = await start(member.clone(2), files);
    clone.stepClock(60_000);
    await clone.step('clone');
    await member.idle();
    await clone.idle();
    await assert.rejects(valueAt(files), /overlap in time/);
  });

  it('BACKUP-I1: a clone of an older disk -> records its branch point', async () => {
    const { files, member } = await production(3);
    const disk = member.clone(2);
    await member.step(4, 5);
    await (await start(disk, files)).step('clone');
    const [first, second] = await loadCatalog(memoryStore(files));
    const { series, relation, revision } = second?.ancestor ?? {};
    assert.deepEqual([series, relation, revision], [first?.name, 'copy', 3]);
  });

  it('BACKUP-I4: an empty cluster with the same ID -> never taken for the successor', async () => {
    const { files } = await production(5);
    const empty = await start(new SimMember(1), files);
    empty.stepClock(60_000);
    await empty.step('other');
    await assert.rejects(valueAt(files), /several clusters/);
    await assertRestores(files, [5]);
  });

  it('BACKUP-I4: a cluster restored after its ancestor ended wins despite clock skew', async () => {
    const { files } = await production(5);
    const [ancestor = assert.fail()] = await loadCatalog(memoryStore(files));
    const restoredFrom = descendantOf(ancestor, 'restore', 1);
    const sim = new SimMember(2);
    sim.scheduler.skew.wallOffsetMs = -YEAR_MS;
    await (await start(sim, files, { restoredFrom })).step('restored');
    assert.equal(await valueAt(files), 'restored');
  });
});

describe('backups: retention', () => {
  it('BACKUP-I2: the retention window stays restorable, and older files are deleted', async () => {
    const { files } = await production(20, { backupRetentionMs: 12_000 });
    assert.deepEqual(snapshotsOf(files), [[8, 11, 14, 17, 20]]);
    await assertRestores(files, upTo(8, 20));
    await assert.rejects(valueAt(files, { revision: 7 }), /does not cover the requested time/);
  });

  it('BACKUP-I2: a tiny retention keeps SNAPSHOTS_KEPT, and deletes the old series', async () => {
    const { files, member } = await production(5, { backupRetentionMs: 1 });
    member.sim.crash('kill');
    await (await start(member.sim, files, { backupRetentionMs: 1 })).step(...upTo(6, 15));
    assert.deepEqual(snapshotsOf(files), [[9, 12, 15]]);
    assert.equal(snapshotsOf(files)[0]?.length, SNAPSHOTS_KEPT);
  });

  it('BACKUP-I2: a clone with a short retention -> deletes no file of the original', async () => {
    for (const isOriginalRestarted of [false, true]) {
      const { files, member } = await production(4);
      const [before, disk] = [[...files.keys()], member.clone(2)];
      if (isOriginalRestarted) member.sim.crash('kill');
      const original = isOriginalRestarted ? await start(member.sim, files) : member;
      const clone = await start(disk, files, { backupRetentionMs: 1 });
      for (const value of upTo(5, 20)) {
        await clone.step(value);
        if (value === 5) await original.idle();
      }
      assert.deepEqual(
        before.filter((name) => !files.has(name)),
        [],
      );
      assert.deepEqual(snapshotsOf(files)[1], [12, 15, 18]);
    }
  });

  it('BACKUP-I2: a clone has a newer series -> the original deletes only its files', async () => {
    const { files, member } = await production(4, { backupRetentionMs: 1 });
    await (await start(member.clone(2), files)).step(...upTo(5, 14));
    await member.step(...upTo(5, 20));
    assert.deepEqual(snapshotsOf(files), [
      [14, 17, 20],
      [6, 9, 12],
    ]);
  });

  it('BACKUP-I2: the superseding snapshot is corrupt -> nothing is deleted', async () => {
    const { files, member } = await production(10, { backupRetentionMs: 1 });
    files.get(named(files, /-r5-.*db$/))?.fill(1, 5000, 5004);
    await written(member.sim, 'k', '11');
    assert.match(String(await member.idle()), /-r5-.*SHA-256 checksum mismatch/);
    await assertRestores(files, upTo(2, 11));
  });

  it('BACKUP-I5: a one-year clock jump breaks no retention, snapshot or restore', async () => {
    const { files, member } = await production(11, { backupRetentionMs: 3_600_000 });
    const beforeMs = member.wallMs;
    await member.sim.pass(10);
    member.stepClock(YEAR_MS);
    await member.step(12, 13, 14);
    member.stepClock(-YEAR_MS);
    await member.idle();
    const nowMs = member.wallMs;
    assert.equal(await valueAt(files, { atMs: nowMs, nowMs }), '14');
    await member.step(15, 16);
    assert.deepEqual(snapshotsOf(files), [[2, 5, 8, 11, 14, 16]]);
    assert.equal(await valueAt(files, { atMs: beforeMs, nowMs }), '11');
    await assert.rejects(
      valueAt(files, { atMs: member.wallMs, nowMs: nowMs + 2 * YEAR_MS }),
      /a clock was set back.*--to-revision/,
    );
  });
});

describe('backups: storage failures', () => {
  it('BACKUP-I3: a bad snapshot is skipped; a bad segment reports what is intact', async () => {
    const { files } = await production(9);
    const snapshot = named(files, /-r8-.*db$/);
    const listed = new Map(files);
    listed.get = (name) => (name === snapshot ? undefined : files.get(name));
    assert.equal(await valueAt(listed), '9');
    files.get(snapshot)?.fill(1, 5000, 5004);
    assert.equal(await valueAt(files), '9');
    const segment = named(files, /-r7-.*log/);
    files.get(segment)?.fill(1, 20, 24);
    await assert.rejects(
      valueAt(files),
      /SHA-256 checksum mismatch; the backup is intact up to revision 6/,
    );
    files.delete(segment);
    await assert.rejects(
      valueAt(files),
      /lacks raft log entries before entry \d+; the backup is intact up to revision 6/,
    );
    await assertRestores(files, [6]);
    for (const revision of [1, 10])
      await assert.rejects(valueAt(files, { revision }), /does not cover the requested time/);
  });

  it('BACKUP-I3: an altered segment with a valid checksum -> breaks the hash chain', async () => {
    const { files } = await production(4);
    const name = named(files, /-r3-.*log/);
    const body = (files.get(name) ?? assert.fail()).slice(0, -32);
    body[body.lastIndexOf('3'.charCodeAt(0))] = 'x'.charCodeAt(0);
    files.set(name, await gather(appendChecksum([body])));
    await assert.rejects(valueAt(files), /does not continue the previous log segment/);
  });

  it('BACKUP-I6: the directory, the snapshot or a segment vanishes -> reported, and a new snapshot follows', async () => {
    for (const pattern of [/./, /db$/, /-r3-.*log/]) {
      const { files, member } = await production(4, { backupIntervalMs: YEAR_MS });
      for (const name of files.keys()) if (pattern.test(name)) files.delete(name);
      let failures: string[] = [];
      for (let checks = 0; checks < 30 && failures.length === 0; checks++)
        failures = await member.idle();
      assert.match(String(failures), /is missing from the backup/);
      await member.step(5, 6);
      assert.equal(await valueAt(files), '6');
    }
  });

  it('BACKUP-I6: reading back fails -> no further file is uploaded; a corrupt snapshot is removed', async () => {
    const files: Files = new Map();
    const inner = memoryStore(files);
    let denied = /db$/;
    const store: BackupStore = {
      ...inner,
      read: (name) => {
        if (denied.test(name)) throw new BackupError('BACKUP_STORE', 'denied');
        return inner.read(name);
      },
    };
    const member = await start(new SimMember(1), files, { store });
    const failFor = async (seconds: number) => {
      for (const value of upTo(1, seconds)) {
        await written(member.sim, 'k', String(value));
        assert.match(String(await member.idle()), /denied/);
      }
    };
    await failFor(8);
    assert.deepEqual(snapshotsOf(files), [[2]]);
    const { size } = files;
    denied = /./;
    await failFor(3);
    assert.equal(files.size, size + 1);
    denied = /^$/;
    files.get(named(files, /db$/))?.fill(1, 5000, 5004);
    assert.match(String(await member.idle()), /checksum mismatch/);
    await member.step(13);
    assert.deepEqual(snapshotsOf(files), [[13]]);
  });
});

describe('backups: content', () => {
  it('BACKUP-I7: with auto-repair -> no snapshot without a majority, and a new one after a repair', async () => {
    let isConfirmed = false;
    const repair = {
      statesSent: 0,
      confirmState: async () => {
        if (!isConfirmed) throw new BackupError('BACKUP_REJECTED', 'no majority');
      },
    };
    const files: Files = new Map();
    const member = await start(new SimMember(1), files, { repair, backupIntervalMs: YEAR_MS });
    assert.match(String(await member.idle()), /no majority/);
    isConfirmed = true;
    await member.step(2, 3);
    repair.statesSent++;
    await member.step(4, 5);
    assert.deepEqual(snapshotsOf(files), [[2, 4]]);
  });

  it('BACKUP-I8: restores all entries before the next revision, even across a crash', async () => {
    const { files, member } = await production(2);
    const addUser = (name: string) => {
      const request = AuthUserAddRequest.create({ name, options: { noPassword: true } });
      return member.sim.settled(propose(member.sim.member, 'authUserAdd', request));
    };
    await addUser('a');
    await member.step(3);
    await addUser('b');
    await written(member.sim, 'k', '4');
    await addUser('c');
    await member.sim.pass(500);
    member.sim.crash('kill');
    await (await start(member.sim, files)).step(5);
    const usersAt = (revision: number) =>
      withRestored(files, { revision }, async ({ auth, store }) => [
        store.currentRevision,
        auth.users().join(''),
      ]);
    assert.deepEqual(await Promise.all([2, 3, 4].map(usersAt)), [
      [2, 'a'],
      [3, 'ab'],
      [4, 'abc'],
    ]);
  });

  it('BACKUP-I9: auth tokens are not written to the backup', async () => {
    const { files, member } = await production(2);
    const login = InternalAuthenticateRequest.create({
      name: 'root',
      simpleToken: 'SecretLetters',
    });
    await member.sim.settled(propose(member.sim.member, 'authenticate', login)).catch(String);
    const { appliedIndex } = member.sim.member.raft;
    await member.step(3);
    assert.equal(seriesOf(files)[0]?.segments.at(-1)?.firstIndex, appliedIndex);
    assert.doesNotMatch(latin1(concatBytes([...files.values()])), /SecretLetters/);
    assert.equal(await valueAt(files), '3');
  });

  it('BACKUP-I9: values are encrypted; only a restore needs a key, of any recipient', async () => {
    const identities = [await generateIdentity(), await generateIdentity()];
    const settings = {
      recipients: await Promise.all(identities.map(identityToRecipient)),
      backupRetentionMs: 1,
      backupIntervalMs: 500,
    };
    const { files, member } = await production(5, settings);
    member.sim.crash('kill');
    await (await start(member.sim, files, settings)).step(6, 7, 8, 'a secret value');
    assert.deepEqual(snapshotsOf(files), [[7, 8, 9]]);
    assert.doesNotMatch(latin1(concatBytes([...files.values()])), /a secret value|members_removed/);
    await assert.rejects(valueAt(files), /is encrypted: pass the private key with --age-identity/);
    await assert.rejects(
      valueAt(files, { identities: [await generateIdentity()] }),
      /not encrypted to any key/,
    );
    files.get(named(files, /-r9-.*age$/))?.fill(1, 5000, 5004);
    for (const identity of identities)
      assert.equal(await valueAt(files, { identities: [identity] }), 'a secret value');
  });

  it('parses age keys in common file formats, and never quotes a key in an error', async () => {
    const identity = await generateIdentity();
    const text = `# created: today\r\n\r\n${identity} \r\n`;
    for (const encoding of ['utf8', 'utf16le'] as const)
      assert.deepEqual(await parseIdentities(Buffer.from(`\uFEFF${text}`, encoding), 'f'), [
        identity,
      ]);
    await assert.rejects(parseIdentities(fromLatin1(`#\n${identity}x`), 'f'), {
      message: /^f:2: (?!.*KEY-1)/,
    });
    await assert.rejects(parseIdentities(fromLatin1('# none'), 'f'), /holds no age private key/);
    await assert.rejects(checkRecipients([identity]), { message: /^(?!.*KEY-1).*item 1 is not/ });
  });

  it('a hardware key, which no restore can use -> accepted only alongside a native key', async () => {
    const hardware = 'age1tag1qd43050juykyy3lchnnw2caygre8wqmasyk7kvaq7jsnj3wcnrpfvt5hxye';
    await assert.rejects(checkRecipients([hardware]), /cannot decrypt with hardware keys/);
    await checkRecipients([hardware, CLASSIC_RECIPIENT]);
  });

  it('a post-quantum key beside a classic one, with which every upload would fail -> rejected', async () => {
    const postQuantum = await identityToRecipient(await generateHybridIdentity());
    await checkRecipients([postQuantum]);
    await assert.rejects(checkRecipients([postQuantum, CLASSIC_RECIPIENT]), {
      code: 'BACKUP_REJECTED',
      message: /^--backup-age-recipients: .*mix post-quantum and classic/,
    });
  });

  it('the buffer of unarchived entries is bounded', () => {
    const [recent, data] = [new RecentEntries(16 << 20), new Uint8Array(1 << 20)];
    for (let index = 1; index < 1000; index++)
      recent.add({ index, revision: 1, monotonicMs: 0, entry: Entry.create({ index, data }) });
    assert.ok(
      recent.bytes <= 16 << 20 && recent.at(999)?.index === 999 && recent.at(1) === undefined,
    );
  });

  it('parses backup URLs and times in common notations', () => {
    for (const text of ['/var/my backups', ' file:///var/my%20backups\r'])
      assert.deepEqual(backupLocation(text), { folder: '/var/my backups' });
    assert.deepEqual(backupLocation('S3://b//a/c?region=r'), {
      bucket: 'b',
      prefix: 'a/c/',
      region: 'r',
      endpoint: undefined,
    });
    for (const text of [
      '',
      'gs://b',
      's3:/b',
      's3://k:secret@b',
      's3://b?key=secret',
      's3://b?endpoint=host:9000',
      's3://host:9000/b',
    ]) {
      assert.throws(() => backupLocation(text), { message: /^--backup-url: (?!.*secret)/ });
    }
    const ms = Date.UTC(2026, 2, 1, 9, 30);
    for (const text of [
      '2026-03-01T09:30:00Z',
      '2026-03-01 09:30 utc',
      '2026-03-01T10:30:00.000000+0100',
      '2026-03-01T04:30:00,0-05:00',
      '1m',
      '-60s',
    ]) {
      assert.equal(timeOf(text, ms + 60_000), ms, text);
    }
    for (const text of ['2026-02-30T00:00Z', '1/3/2026', '2026-03-01', ''])
      assert.throws(() => timeOf(text, 0), /neither a time/);
  });
});
