/**
 * KV.RangeStream among writes, deletes and compactions, to clients that read when they like: its
 * chunks together are what a Range answered in the turn in which it began, or it ends as compacted
 * with the beginning of that.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { utf8Bytes } from '../../src/base/utf8.ts';
import {
  CompactionRequest,
  DeleteRangeRequest,
  type RangeRequest,
  RangeResponse,
} from '../../src/pb/index.ts';
import { SeededRandom } from '../sim/seeded-random.ts';
import { SimMember } from '../sim/sim-member.ts';
import type { FakeBidiCall } from '../support/server/fake-calls.ts';
import { merged, rangeStream, takeChunks } from '../support/server/range-streams.ts';
import { put, range } from '../support/server/requests.ts';

const SEED = Number(process.env['SEED'] ?? 20261120);
const RUNS = 25;
const KEYS = 300;
const STEPS = 600;
const COMPACTED = 'etcdserver: mvcc: required revision has been compacted';

interface Open {
  readonly call: FakeBidiCall;
  readonly chunks: RangeResponse[];
  /** The answer of a Range at the same moment. */
  readonly expected: RangeResponse;
}

class Run {
  readonly sim: SimMember;
  readonly random: SeededRandom;
  readonly streams: Open[] = [];
  #floor = 0;

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
    this.sim = new SimMember(seed, { maxRequestBytes: this.random.pick([3000, 20_000, 1 << 20]) });
  }

  #key(): string {
    return `k${1000 + this.random.below(KEYS)}`;
  }

  write(): void {
    const { random, sim } = this;
    if (random.chance(200)) {
      const key = utf8Bytes(this.#key());
      const rangeEnd = random.chance(300) ? utf8Bytes(this.#key()) : new Uint8Array();
      const request = DeleteRangeRequest.create({ key, rangeEnd });
      sim.unary('/etcdserverpb.KV/DeleteRange', DeleteRangeRequest, request);
      return;
    }
    put(sim, this.#key(), 'v'.repeat(random.below(random.pick([10, 100, 2000]))));
  }

  async open(): Promise<void> {
    const { random, sim } = this;
    const { currentRevision } = sim.member.store;
    const isFormer = random.chance(400);
    const request: Partial<RangeRequest> = {
      key: utf8Bytes(random.chance(500) ? 'k' : this.#key()),
      rangeEnd: utf8Bytes(random.pick(['l', 'l', 'k1200', '\0'])),
      revision: isFormer ? Math.max(1, this.#floor, currentRevision - random.below(100)) : 0,
      limit: random.pick([0, 0, 7, 10, 55, 1000]),
      keysOnly: random.chance(200),
      countOnly: random.chance(50),
      sortTarget: random.chance(200) ? random.below(5) : 0,
      serializable: true,
    };
    // Both see the state of this turn.
    const call = rangeStream(sim, request);
    const whole = range(sim, '', request);
    call.sendMax = random.pick([1, 1, 3, Infinity]);
    await sim.until(() => whole.isOver);
    assert.ok(whole.response !== undefined, whole.failure?.message);
    this.streams.push({ call, chunks: [], expected: RangeResponse.decode(whole.response) });
  }

  compact(): void {
    const wanted = this.sim.member.store.currentRevision - this.random.below(20);
    this.#floor = Math.max(this.#floor, wanted);
    const request = CompactionRequest.create({ revision: this.#floor });
    this.sim.unary('/etcdserverpb.KV/Compact', CompactionRequest, request);
  }

  read({ call, chunks }: Open): void {
    chunks.push(...takeChunks(call));
  }

  /** How the stream ended, after what it said was checked. */
  async verdict(open: Open): Promise<'whole' | 'compacted'> {
    const { call, chunks, expected } = open;
    while (!call.isOver) {
      await this.sim.step();
      this.read(open);
    }
    this.read(open);
    if (call.failure === undefined) {
      assert.deepEqual(merged(chunks), expected);
      return 'whole';
    }
    assert.equal(call.failure.message, COMPACTED);
    const kvs = chunks.flatMap((chunk) => chunk.kvs);
    assert.deepEqual(kvs, expected.kvs.slice(0, kvs.length));
    assert.ok(chunks.every(({ header }) => header === undefined));
    return 'compacted';
  }
}

describe(`range streams under writes (SEED=${SEED})`, () => {
  it('API-I19: the merged chunks equal a Range at the start of the stream', async (t) => {
    const ends = { whole: 0, compacted: 0 };
    let chunks = 0;
    for (let seed = SEED; seed < SEED + RUNS; seed++) {
      const run = new Run(seed);
      const { sim, random, streams } = run;
      await sim.start();
      for (let n = 0; n < KEYS; n++) run.write();
      await sim.pass(200);
      for (let step = 0; step < STEPS; step++) {
        const what = random.below(100);
        if (what < 50) run.write();
        else if (what < 55) await run.open();
        else if (what < 56) run.compact();
        else if (streams.length > 0) run.read(random.pick(streams));
        await sim.step();
      }
      for (const open of streams) {
        ends[await run.verdict(open)]++;
        chunks += open.chunks.length;
      }
      sim.checkInvariants();
      await sim.stop();
    }
    t.diagnostic(`${ends.whole} whole, ${ends.compacted} compacted, ${chunks} chunks`);
    assert.ok(ends.whole > 100 && ends.compacted > 20 && chunks > 1000);
  });
});
