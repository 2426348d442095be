/** Runs `rebuild` on files in memory, and interrupts it at each of its writing calls. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { crc32 } from 'node:zlib';
import type { FileSystem } from '../../../../src/base/ports/file-system.ts';
import { objectToRebuild, type PeerState } from '../../../../src/etcdutl/rebuild/ask-peers.ts';
import { checkNotUnfinished } from '../../../../src/member/data-dir/unfinished-directory.ts';
import { MemoryFileSystem, PowerLossError } from '../../../sim/memory-file-system.ts';
import { SeededRandom } from '../../../sim/seeded-random.ts';
import type { SimDisks } from '../../../sim/sim-disks.ts';
import { run } from '../../../support/server/etcdutl.ts';
import { busyMember, stoppedPorts } from '../../../support/server/stopped-members.ts';

const REVISION = 53;

async function stoppedMember(wal: string): Promise<SimDisks> {
  const sim = await busyMember();
  await sim.stop();
  const { files } = sim.disks;
  if (wal !== '/data/member/wal') files.rename('/data/member/wal', wal);
  for (const directory of ['/', '/data', '/data/member']) files.syncDirectory(directory);
  return sim.disks.afterPowerLoss(new SeededRandom(1));
}

/** The checksums of the files in `member` and of the WAL segments, by relative path. */
function contents(files: FileSystem, dataDir: string, wal: string): string[] {
  const under = (path: string, name: string): string[] =>
    files.stat(path)?.isDirectory === false
      ? [`${name} ${crc32(files.readFile(path))}`]
      : files.list(path).flatMap((child) => under(`${path}/${child}`, `${name}/${child}`));
  const segments = files.list(wal).filter((name) => name.endsWith('.wal'));
  return [
    ...under(`${dataDir}/member`, 'member'),
    ...segments.flatMap((name) => under(`${wal}/${name}`, name)),
  ];
}

function utl(disks: SimDisks, line: string) {
  const { files } = disks;
  // Hundreds of WAL segments of 64 MB would take minutes to copy.
  files.open = (path, mode) =>
    Object.assign(MemoryFileSystem.prototype.open.call(files, path, mode), {
      preallocate: () => files.countCall('preallocate', path),
      writeZeros: () => files.countCall('write', path),
    });
  return run(line, stoppedPorts(disks));
}

/**
 * The fake persists the two directories of a rename separately, which no journaling file system does.
 * Both outcomes of such a rename are covered by the death of the process before and after it.
 */
function aftermaths(dying: SimDisks, calls: number): SimDisks[] {
  const done = dying.files.trace.slice(0, calls);
  const isInRename = done.slice(-2).some((call) => call.startsWith('rename'));
  const afterPowerLoss = isInRename ? [] : [dying.afterPowerLoss(new SeededRandom(calls))];
  return [dying.afterProcessDeath(), ...afterPowerLoss];
}

describe('etcdutl-ts rebuild', () => {
  for (const [wal, keptWal] of [
    ['/data/member/wal', '/data/before-rebuild/member/wal'],
    ['/wal', '/wal/before-rebuild'],
  ] as const) {
    const settings = `--data-dir /data --wal-dir ${wal}`;
    const line = `rebuild --yes ${settings}`;

    it(`REBUILD-I1, REBUILD-I2: interrupted at any call, with the WAL in ${wal} -> a second run completes it`, async () => {
      const start = await stoppedMember(wal);
      const old = contents(start.files, '/data', wal);
      const seen = new Set<string>();
      for (let calls = 0; !seen.has('complete'); calls++) {
        const dying = start.afterProcessDeath();
        dying.files.losePowerAfter(calls);
        await utl(dying, line).then(
          ({ code, err }) => (code === 0 ? seen.add('complete') : assert.fail(err)),
          (error: unknown) => assert.ok(error instanceof PowerLossError, String(error)),
        );
        for (const disks of aftermaths(dying, calls)) {
          const { files } = disks;
          if (files.stat('/data/rebuild.ready') !== undefined) {
            seen.add('blocked');
            const start = () => checkNotUnfinished({ dataDir: '/data', walDir: wal }, files);
            assert.throws(start, /run etcdutl-ts rebuild again/);
          } else if (files.stat('/data/before-rebuild') === undefined) {
            seen.add('old');
            assert.deepEqual(contents(files, '/data', wal), old);
          }
          const again = await utl(disks, line);
          assert.equal(again.code, 0, `after ${calls} calls: ${again.err}`);
          assert.deepEqual(contents(files, '/data/before-rebuild', keptWal), old);
          assert.deepEqual(files.list('/data'), ['before-rebuild', 'member']);
          const { out } = await utl(disks, `check ${settings}`);
          assert.match(out, new RegExp(`revision ${1e9 + REVISION},.* 1 leases.*\\nok\\n$`));
        }
      }
      assert.deepEqual([...seen], ['old', 'blocked', 'complete']);
    });
  }

  it('without --yes, or on a full disk -> leaves the directory as it was', async () => {
    const disks = await stoppedMember('/wal');
    const { files } = disks;
    const state = () => [files.list('/data'), files.list('/wal'), contents(files, '/data', '/wal')];
    const before = state();
    const asked = await utl(disks, 'rebuild --data-dir /data --wal-dir /wal');
    assert.match(asked.out, new RegExp(`revision ${REVISION}, .*\\nLost: nothing`));
    assert.equal(asked.err, 'Error: nothing was changed; add --yes to rebuild\n');
    files.troubleFrom(12, 'full');
    assert.equal((await utl(disks, 'rebuild --yes --data-dir /data --wal-dir /wal')).code, 1);
    assert.deepEqual(state(), before);
  });

  it('a forgotten or mistaken flag -> an error that names it', async () => {
    const disks = await stoppedMember('/wal');
    for (const [words, error] of [
      ['--data-dir /data', /no WAL in \/data\/member\/wal: .* set --wal-dir/],
      ['--data-dir /date --wal-dir /wal', /stat \/date\/member\/snap\/db: no such file/],
      ['--data-dir /data --waldir /wal', /not defined: -waldir\nDid you mean --wal-dir/],
      ['--data-dir /data --to-revision 3', /--to-revision requires --from-backup/],
      ['--data-dir /data --snapshot /none', /stat \/none: no such file/],
      ['--data-dir /data --snapshot /1.db.age', /is encrypted\nHint: .*--from-backup/],
      ['--data-dir /data --snapshot', /flag needs an argument: --snapshot/],
      ['--data-dir /data --bump-revision 0', /--bump-revision must be above 0/],
      ['--data-dir /data /backup.db', /"\/backup.db" is not a valid flag/],
    ] as const)
      assert.match((await utl(disks, `rebuild --yes ${words}`)).err, error);
    assert.deepEqual(disks.files.list('/data'), ['member']);
  });

  it('a corrupt WAL -> is not rebuilt, but a snapshot replaces it', async () => {
    const disks = await stoppedMember('/wal');
    const settings = '--data-dir /data --wal-dir /wal';
    await utl(disks, `snapshot save /backup.db ${settings}`);
    const file = disks.files.open(`/wal/${disks.files.list('/wal')[0]}`, 'write');
    file.write(new Uint8Array(40).fill(7), 300);
    assert.match((await utl(disks, `rebuild --yes ${settings}`)).err, /failed the integrity check/);
    assert.equal((await utl(disks, `rebuild --yes --snapshot /backup.db ${settings}`)).code, 0);
    assert.match((await utl(disks, `check ${settings}`)).out, /\nok\n$/);
  });

  it('REBUILD-I4: the cluster ID depends on the snapshot and the bump, not on the directory', async () => {
    const disks = await stoppedMember('/data/member/wal');
    await utl(disks, 'snapshot save /old.db --data-dir /data');
    await utl(disks, 'rebuild --yes --data-dir /data');
    const idOf = async (words: string): Promise<string> =>
      /New cluster (\w+)/.exec((await utl(disks, `rebuild --snapshot ${words}`)).out)?.[1] ??
      assert.fail(words);
    const id = await idOf('/old.db --data-dir /a');
    assert.equal(await idOf('/old.db --data-dir /b'), id);
    assert.notEqual(await idOf('/old.db --data-dir /b --bump-revision 5'), id);
    assert.notEqual(await idOf('/data/member/snap/db --skip-hash-check --data-dir /b'), id);
  });

  it('REBUILD-I3: objects to a serving peer, a possible quorum, and more or unknown entries', () => {
    const [OLD, NEW] = [1n, 2n];
    const peer = (state: Omit<PeerState, 'member'>, isLearner = false): PeerState => ({
      member: { id: 9n, name: 'b', peerURLs: [], clientURLs: [], isLearner },
      ...state,
    });
    const objection = (state: PeerState, voters = 5, isVoter = true): string =>
      objectToRebuild([state], NEW, { cluster: OLD, isVoter, voters, index: 10 }) ?? 'none';
    const equal = { cluster: OLD, commit: 10 };
    assert.equal(objection(peer({ failure: 'refused' })), 'none');
    assert.equal(objection(peer(equal)), 'none');
    assert.equal(objection(peer(equal, true), 3), 'none');
    assert.equal(objection(peer(equal), 3, false), 'none');
    assert.equal(objection(peer({ cluster: NEW, serves: true })), 'none');
    assert.match(objection(peer({ cluster: 3n, serves: true })), /a quorum still serves/);
    assert.match(objection(peer(equal), 3), /enough voters are left/);
    assert.match(objection(peer({ cluster: OLD, commit: 11 }, true)), /b has more/);
    assert.match(objection(peer({ cluster: OLD })), /may have more entries/);
  });
});
