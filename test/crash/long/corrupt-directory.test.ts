/** Corrupts one file of a real data directory at a time: a member reports that, or is not affected. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { CodedError } from '../../../src/base/coded-error.ts';
import { isBug } from '../../../src/base/error-text.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { type Copies, passesCheck, served, writeCopies } from '../real-directory.ts';

/** Factor for the number of cases: `TIMES=10` by hand. */
const TIMES = Number(process.env['TIMES'] ?? 1);

/** Each kind of file: its path below `member`, and the number of cases. */
const KINDS: Readonly<Record<string, readonly [RegExp, number]>> = {
  'LevelDB table': [/\.ldb$/, 80],
  'LevelDB log': [/\.log$/, 40],
  MANIFEST: [/MANIFEST-\d+$/, 30],
  'CURRENT, current': [/current$/i, 15],
  'LOCK, LOG': [/(LOCK|LOG|LOG\.old)$/, 5],
  'row file': [/\.rows$/, 30],
  'key file': [/\.keys$/, 15],
  'WAL segment': [/^wal\/./, 40],
  '.snap file': [/\.snap$/, 15],
  'snap/db': [/^snap\/db$/, 15],
  directory: [/^(kv|kv\/1|wal|snap)$/, 15],
};

type Fault = 'flip' | 'truncation' | 'deletion' | 'older copy';
const FILE_FAULTS: readonly Fault[] = [
  ...Array<Fault>(6).fill('flip'),
  'truncation',
  'truncation',
  'deletion',
  'older copy',
];

interface Case {
  readonly source: string;
  readonly fault: Fault;
  readonly description: string;
  readonly apply: (directory: string) => void;
}

function pathsIn(directory: string, pattern: RegExp): string[] {
  const paths = fs.readdirSync(join(directory, 'member'), { recursive: true, encoding: 'utf8' });
  return paths.filter((path) => pattern.test(path)).sort();
}

function caseOf(copies: Copies, pattern: RegExp, random: SeededRandom): Case {
  const pick = <T>(list: readonly T[]): T => list[random.below(list.length)] as T;
  const has = (copy: string): boolean => pathsIn(copy, pattern).length > 0;
  const history = pick([copies.killed, copies.stopped].filter((list) => list.every(has)));
  const source = history.at(-1) as string;
  // The newest files matter most to a start.
  const path = pick(pathsIn(source, pattern).slice(pick([0, -2])));
  const isFile = fs.statSync(join(source, 'member', path)).isFile();
  const fault = pick<Fault>(isFile ? FILE_FAULTS : ['deletion', 'older copy', 'older copy']);
  const made = (detail: string, change: (target: string) => void): Case => ({
    source,
    fault,
    description: `${basename(source)}, ${fault} of ${path} ${detail}`,
    apply: (directory) => change(join(directory, 'member', path)),
  });
  if (fault === 'deletion') return made('', (target) => fs.rmSync(target, { recursive: true }));
  if (fault === 'older copy') {
    // Tables and others never change: such a file is replaced by an older one of its kind.
    const copy = pick(history.slice(0, -1));
    const paths = pathsIn(copy, pattern);
    const isChanging = paths.includes(path) && !/\.(ldb|snap|keys)$/.test(path);
    const older = isChanging ? path : pick(paths);
    return made(`from ${basename(copy)}, ${older}`, (target) => {
      fs.rmSync(target, { recursive: true });
      fs.cpSync(join(copy, 'member', older), target, { recursive: true });
    });
  }
  const bytes = fs.readFileSync(join(source, 'member', path));
  // Within what was written: the rest of a WAL segment is zeros.
  const at = random.below(Math.max(1, bytes.findLastIndex((byte) => byte !== 0) + 1));
  if (fault === 'truncation') return made(`at ${at}`, (target) => fs.truncateSync(target, at));
  const bit = 1 << random.below(8);
  bytes[at] = (bytes[at] ?? 0) ^ bit;
  return made(`at ${at}, mask ${bit}`, (target) => fs.writeFileSync(target, bytes));
}

describe('a corrupt data directory on the real disk', () => {
  const root = fs.mkdtempSync(join(tmpdir(), 'etcd-ts-corrupt-'));
  const scratch = join(root, 'scratch');
  let copies: Copies;
  let intact: string;

  function prepare(source: string, apply?: Case['apply']): string {
    fs.rmSync(scratch, { recursive: true, force: true });
    fs.cpSync(source, scratch, { recursive: true });
    apply?.(scratch);
    return scratch;
  }

  async function start({ description }: Case): Promise<'harmless' | 'reported'> {
    const state = await served(scratch).catch((error: unknown) => {
      assert.ok(error instanceof CodedError, `${description}: ${String(error)}`);
      assert.ok(
        error.code !== 'APPLY_FAILED' || !isBug(error.cause),
        `${description}: ${error.message}`,
      );
      return undefined;
    });
    if (state === undefined) return 'reported';
    assert.equal(state, intact, `${description}: unnoticed`);
    return 'harmless';
  }

  before(async () => {
    copies = await writeCopies(root);
    intact = await served(prepare(copies.killed.at(-1) as string));
  });
  after(() => fs.rmSync(root, { recursive: true, force: true }));

  it('control: an intact directory passes the integrity check, and its data is served', async () => {
    for (const history of [copies.killed, copies.stopped]) {
      assert.notEqual(await served(prepare(history[0] as string)), intact);
      assert.ok(await passesCheck(prepare(history.at(-1) as string)));
      assert.equal(await served(scratch), intact);
    }
  });

  it('CHECK-I2: an older snap/db that a start rejects -> fails the check', async () => {
    const [older, newest] = [copies.stopped[0], copies.stopped.at(-1)] as [string, string];
    prepare(newest, () => fs.cpSync(`${older}/member/snap/db`, `${scratch}/member/snap/db`));
    assert.equal(await passesCheck(scratch), false);
    await assert.rejects(served(scratch), /does not fit the WAL/);
  });

  for (const [seed, [kind, [pattern, count]]] of Object.entries(KINDS).entries()) {
    it(`BACKEND-I1: ${kind}: corruption is either harmless or reported`, async (t) => {
      const random = new SeededRandom(seed + 1);
      const counts = new Map<string, number>();
      for (let n = 0; n < count * TIMES; n++) {
        const one = caseOf(copies, pattern, random);
        prepare(one.source, one.apply);
        const outcome = await start(one);
        if (outcome === 'reported') {
          // A supervisor starts the member again: the first start must not have hidden the fault.
          await start(one);
          const passes = await passesCheck(prepare(one.source, one.apply));
          assert.ok(!passes, `${one.description}: reported by a start, but passes the check`);
        }
        const name = `${one.fault} ${outcome}`;
        counts.set(name, (counts.get(name) ?? 0) + 1);
      }
      const lines = [...counts].map(([name, number]) => `${name}: ${number}`);
      t.diagnostic(`${kind}: ${lines.sort().join(', ')}`);
    });
  }
});
