/** One seed: a new cluster, batches of calls, and after each batch the checks and a restart. */
import assert from 'node:assert/strict';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { freePort, type MemberProcess } from '../../support/processes.ts';
import { until } from '../../support/until.ts';
import { apiCalls } from './api-calls.ts';
import type { CallKind, Listeners } from './call-kind.ts';
import type { Scene } from './draw.ts';
import { Sender } from './exchange.ts';
import { MockPeer } from './mock-peer.ts';
import { withOddHead } from './odd-http.ts';
import { OddUrls } from './odd-urls.ts';
import { Operator } from './operator.ts';
import { pageCalls } from './page-calls.ts';
import { peerCalls, publications } from './peer-calls.ts';
import { describe, Tally } from './tally.ts';
import { type Setup, Testbed } from './testbed.ts';
import { v2Calls } from './v2-calls.ts';

/** One batch ends with each. */
const SIGNALS = ['SIGKILL', 'SIGTERM'] as const;

const CLIENTS = 12;

interface Manner {
  /** Each call takes one of these. */
  readonly oddness: readonly number[];
  readonly patienceMs: number;
}

const ODD: Manner = { oddness: [0, 300, 300, 600, 900], patienceMs: 300 };
const PLAUSIBLE: Manner = { oddness: [0], patienceMs: 2000 };

/** Further rounds of plausible calls, for the subjects that have not succeeded by chance. */
const EXTRA_ROUNDS_MAX = 40;

export function setupOf(seed: number): Setup {
  return { hasThreads: (seed & 1) > 0, hasTls: (seed & 2) > 0, hasAuth: (seed & 4) > 0 };
}

export function titleOf(seed: number): string {
  const { hasThreads, hasTls, hasAuth } = setupOf(seed);
  const named = (name: string, isOn: boolean): string => (isOn ? name : `no ${name}`);
  const parts = [named('threads', hasThreads), named('TLS', hasTls), named('auth', hasAuth)];
  return `seed ${seed} (${parts.join(', ')})`;
}

/** Resolves to a summary. Rejects with the seed and the last calls. `rounds` is per batch. */
export async function runSeed(seed: number, rounds: number): Promise<string> {
  const run = new Run(seed, [await freePort(), await freePort(), await freePort()]);
  try {
    await run.run(rounds);
    return run.tally.summary();
  } catch (cause) {
    const repeat = `npm run odd-input -- --seed ${seed} --rounds ${rounds} --minutes 0`;
    const last = `The last calls:\n${run.tally.lastCalls()}`;
    const logs = `The members' logs are in ${run.saveLogs()}`;
    const text = `${titleOf(seed)} failed. To repeat it: ${repeat}\n${logs}\n${last}`;
    throw new TypeError(text, { cause });
  } finally {
    await run.dispose();
  }
}

class Run {
  readonly tally = new Tally();
  readonly #random: SeededRandom;
  readonly #testbed: Testbed;
  readonly #scene: Scene;
  readonly #operator: Operator;
  readonly #mock: MockPeer;
  readonly #kinds: readonly CallKind[];
  readonly #publications: readonly CallKind[];
  readonly #joinUrls: readonly string[];
  readonly #sender = new Sender();
  #turn: number;

  /** The mock peer listens on the first of `ports`, and nothing on the others. */
  constructor(seed: number, ports: readonly [number, ...number[]]) {
    const setup = setupOf(seed);
    this.#random = new SeededRandom(seed);
    this.#turn = seed;
    this.#testbed = new Testbed(setup);
    this.#scene = {
      urls: new OddUrls(ports, this.#testbed.directory),
      clusterId: 0n,
      voters: [],
      leaderAt: 0,
      term: 0,
      revision: 0,
      mockId: 0n,
      spares: [],
      electionRevision: 0,
      tokens: undefined,
    };
    this.#operator = new Operator(this.#testbed, this.#scene, setup.hasAuth);
    this.#mock = new MockPeer(ports[0], {
      random: this.#random.fork(),
      scene: this.#scene,
      listeners: () => this.#testbed.listeners as Listeners,
      record: (line) => this.tally.note(line),
    });
    this.#joinUrls = ports.map((port) => `http://127.0.0.1:${port}`);
    this.#publications = publications(this.#mock.url);
    this.#kinds = [
      ...apiCalls(setup.hasAuth),
      ...v2Calls(setup.hasAuth),
      ...pageCalls(),
      ...peerCalls(),
    ];
  }

  async run(rounds: number): Promise<void> {
    const [testbed, operator] = [this.#testbed, this.#operator];
    await this.#mock.listen();
    await testbed.start(this.#joinUrls);
    await operator.setUp(this.#mock.url);
    for (const signal of SIGNALS) {
      const isLast = signal === SIGNALS.at(-1);
      const allowed = this.#kinds.filter(({ isIrreversible }) => isLast || isIrreversible !== true);
      for (let round = 0; round < rounds; round++) {
        const kinds = allowed.filter(({ share = 1000 }) => this.#random.chance(share));
        await this.#round([...kinds, ...this.#publications], this.#random.fork(), ODD);
      }
      await this.#publish(this.#random.fork());
      if (isLast) await this.#finishCalls();
      await this.#check();

      await testbed.restartAll(signal);
      await this.#check();
    }
    await operator.removeMock();
    await this.#check();
  }

  /** Returns a new directory, which outlasts the test. A seed does not repeat the timing of a failure. */
  saveLogs(): string {
    const directory = mkdtempSync(join(tmpdir(), 'odd-input-'));
    for (const [at, { log }] of this.#testbed.cluster.members.entries())
      writeFileSync(join(directory, `m${at}.log`), log);
    return directory;
  }

  async dispose(): Promise<void> {
    this.#sender.disconnect();
    await this.#testbed.dispose();
    this.#mock.close();
  }

  /** Raft may drop a proposal. This one must be stored, for the restart to meet it. */
  async #publish(random: SeededRandom): Promise<void> {
    const before = await this.#operator.mockRecord();
    await until('the mock peer to change its record', async () => {
      for (const kind of this.#publications) await this.#call(kind, random.fork(), PLAUSIBLE);
      const { attributes, peerUrls } = await this.#operator.mockRecord();
      return attributes !== before.attributes && peerUrls !== before.peerUrls;
    });
  }

  async #finishCalls(): Promise<void> {
    const [forRounds, forRows] = [this.#random.fork(), this.#random.fork()];
    for (let round = 0; round < EXTRA_ROUNDS_MAX; round++) {
      const kinds = this.tally.unreached(this.#kinds).filter((kind) => kind.hasOneMistake !== true);
      if (kinds.length > 0) await this.#round(kinds, forRounds, PLAUSIBLE);
    }
    this.tally.check(this.#kinds);
    assert.ok(this.#mock.paths.has('/version'), 'members have asked the mock peer');
    // This comes last, since the v2 API may reject all calls afterwards.
    await this.#operator.setV2Auth(false);
    const member = this.#testbed.cluster.members[2] as MemberProcess;
    await this.#testbed.restart([member], 'SIGTERM', '--enable-v2=false');
    await this.#operator.putUnderV2Prefix(member, forRows);
  }

  async #check(): Promise<void> {
    await this.#testbed.checkMetrics();
    await this.#operator.checkAgreement();
  }

  async #round(kinds: readonly CallKind[], random: SeededRandom, manner: Manner): Promise<void> {
    await this.#operator.prepare();
    // Each call has its own generator, so that timing does not change which calls a seed makes.
    const calls = random.shuffle(kinds).map((kind) => ({ kind, random: random.fork() }));
    const perform = async ({ kind, random }: (typeof calls)[number]): Promise<void> => {
      const isSuccess = await this.#call(kind, random, manner);
      if (isSuccess && kind.isDisruptive === true) await this.#operator.restore();
    };
    // One client makes all disruptive calls, so that nothing else changes while the operator restores.
    const { disruptive = [], others = [] } = Object.groupBy(calls, ({ kind }) =>
      kind.isDisruptive === true ? 'disruptive' : 'others',
    );
    const queues = [disruptive, ...Array.from({ length: CLIENTS - 1 }, () => others)];
    await Promise.all(
      queues.map(async (queue) => {
        for (let next = queue.shift(); next !== undefined; next = queue.shift())
          await perform(next);
      }),
    ).finally(() => {
      // After a failure, the other clients must not go on.
      for (const queue of queues) queue.length = 0;
    });
    this.#sender.disconnect();
    this.#turn++;
    await this.#testbed.checkResponding();
    await this.#operator.restore();
  }

  async #call(kind: CallKind, random: SeededRandom, manner: Manner): Promise<boolean> {
    const oddness = kind.hasOneMistake === true ? 0 : random.pick(manner.oddness);
    const draw = { random, scene: this.#scene, oddness, turn: this.#turn };
    const request = withOddHead(draw, kind.generate(draw, this.#testbed.listeners as Listeners));
    const end = this.tally.begin(kind, request);
    const outcome = await this.#sender.send(request, manner.patienceMs);
    const isSuccess = end(outcome);
    this.#testbed.checkRunning();
    if (outcome.ending === 'hung') assert.fail(`no complete response to ${describe(request)}`);
    return isSuccess;
  }
}
