/**
 * Checks proxied watches against a reference model: a list of all writes, filtered per watcher.
 * Clients read at random times, start at random revisions, and connect and cancel. The member fails
 * and recovers, and large values fill the feed buffers.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { utf8Bytes } from '../../../src/base/utf8.ts';
import { FEED_BYTES_MAX } from '../../../src/proxy/grpc/feed-buffer.ts';
import { ProxyBench, type WatchClient } from '../../support/proxy/proxy-bench.ts';
import { written } from '../../support/server/requests.ts';

const SEED = Number(process.env['SEED'] ?? 20261219);
const KEYS = ['a', 'b'];
const LARGE = 'x'.repeat(FEED_BYTES_MAX / 2);

type Step =
  | { readonly do: 'write'; readonly key: string; readonly isLarge: boolean }
  | { readonly do: 'watch'; readonly watch: Watch }
  | { readonly do: 'read' | 'leave'; readonly nth: number }
  | { readonly do: 'pass'; readonly ms: number }
  | { readonly do: 'lose' | 'return' };

interface Watch {
  readonly key: string;
  readonly rangeEnd: string;
  /** Start relative to the current revision; undefined = from now on. */
  readonly ahead: number | undefined;
  /** Reads only on a `read` step, one message at a time. */
  readonly isSlow: boolean;
}

const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.record({
      do: fc.constant('write' as const),
      key: fc.constantFrom(...KEYS),
      isLarge: fc.boolean(),
    }),
  },
  {
    weight: 4,
    arbitrary: fc.record({
      do: fc.constant('watch' as const),
      watch: fc.record({
        key: fc.constantFrom(...KEYS),
        rangeEnd: fc.constantFrom('', '', 'c', '\0'),
        ahead: fc.option(fc.integer({ min: -8, max: 3 }), { nil: undefined }),
        isSlow: fc.boolean(),
      }),
    }),
  },
  {
    weight: 5,
    arbitrary: fc.record({ do: fc.constantFrom('read', 'read', 'leave'), nth: fc.nat(9) }),
  },
  {
    weight: 4,
    arbitrary: fc.record({ do: fc.constant('pass' as const), ms: fc.constantFrom(1, 10, 300) }),
  },
  { weight: 2, arbitrary: fc.record({ do: fc.constantFrom('lose', 'return', 'return') }) },
);

interface Watched {
  readonly client: WatchClient;
  readonly watch: Watch;
  readonly from: number;
}

class Run {
  readonly #bench: ProxyBench;
  readonly #log: { readonly key: string; readonly revision: number }[] = [];
  readonly #watched: Watched[] = [];

  constructor(bench: ProxyBench) {
    this.#bench = bench;
  }

  async play(steps: readonly Step[]): Promise<void> {
    for (const one of steps) await this.#perform(one);
    this.#bench.upstream.isDown = false;
    await this.#settle();
    for (const watched of this.#watched) {
      assert.deepEqual(
        watched.client.events(),
        this.#expectedEvents(watched),
        JSON.stringify(watched.watch),
      );
    }
    const kinds = new Set(this.#watched.map(({ watch }) => `${watch.key}-${watch.rangeEnd}`));
    assert.ok(this.#bench.upstreamWatchers <= kinds.size, 'identical watches are coalesced');
  }

  async #perform(one: Step): Promise<void> {
    const { sim, upstream } = this.#bench;
    switch (one.do) {
      case 'write':
        this.#log.push({
          key: one.key,
          revision: await written(sim, one.key, one.isLarge ? LARGE : ''),
        });
        break;
      case 'watch':
        if (!upstream.isDown) await this.#watch(one.watch);
        break;
      case 'read':
        this.#nth(one.nth)?.client.read();
        break;
      case 'leave':
        this.#nth(one.nth)?.client.call.cancel();
        this.#watched.splice(one.nth, 1);
        break;
      case 'pass':
        await sim.pass(one.ms);
        break;
      case 'lose':
        upstream.isDown = true;
        upstream.lose();
        break;
      case 'return':
        upstream.isDown = false;
    }
  }

  async #watch(watch: Watch): Promise<void> {
    const { key, rangeEnd, ahead, isSlow } = watch;
    const client = this.#bench.watcher();
    const revision = this.#log.at(-1)?.revision ?? 1;
    const startRevision = ahead === undefined ? 0 : Math.max(1, revision + ahead);
    await client.watch(key, { rangeEnd: utf8Bytes(rangeEnd), startRevision });
    if (isSlow) client.call.sendMax = 1;
    this.#watched.push({ client, watch, from: startRevision || revision + 1 });
  }

  #nth(nth: number): Watched | undefined {
    return this.#watched[nth];
  }

  #expectedEvents({ watch: { key, rangeEnd }, from }: Watched): string[] {
    return this.#log
      .filter((write) => write.revision >= from && write.key >= key)
      .filter((write) =>
        rangeEnd === '' ? write.key === key : rangeEnd === '\0' || write.key < rangeEnd,
      )
      .map((write) => `${write.key}@${write.revision}`);
  }

  /** Drains all clients, until they have been idle long enough for the feeds to merge. */
  async #settle(): Promise<void> {
    for (let quietRounds = 0; quietRounds < 15; quietRounds++) {
      await this.#bench.sim.pass(100);
      for (const { client } of this.#watched) {
        const before = client.responses.length;
        client.read();
        if (client.responses.length > before) quietRounds = 0;
      }
    }
  }
}

describe('proxy: watches', () => {
  it('PROXY-I1 every watcher gets exactly its events, in order, each once', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60, size: 'max' }), async (steps) => {
        await new Run(await ProxyBench.start()).play(steps);
      }),
      { seed: SEED, numRuns: 60 },
    );
  });
});
