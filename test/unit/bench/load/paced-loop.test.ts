import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { BenchError } from '../../../../bench/bench-error.ts';
import { ConnectionGroup } from '../../../../bench/load/connection-group.ts';
import {
  IN_FLIGHT_MAX,
  PacedLoop,
  type PacedLoopOptions,
} from '../../../../bench/load/paced-loop.ts';
import { RequestSet } from '../../../../bench/load/request-set.ts';
import { objectPuts } from '../../../../bench/workloads/objects.ts';
import type { ServerStreamCall, ServiceMethod } from '../../../../src/grpc/index.ts';
import { SmallStore, serveStore } from '../../../support/bench/small-store.ts';
import { until } from '../../../support/until.ts';

const PATH = '/a.B/C';

const fails = (code: BenchError['code']) => (error: unknown) =>
  error instanceof BenchError && error.code === code;

/** Ten requests, of which those with an even number write, to a server with that handler. */
async function withLoop(
  handler: (call: ServerStreamCall) => void,
  options: Omit<PacedLoopOptions, 'requests'>,
  action: (loop: PacedLoop) => Promise<void>,
): Promise<void> {
  const method: ServiceMethod = { kind: 'server-stream', handler };
  const server = await serveStore({ table: new Map([[PATH, method]]) });
  const group = new ConnectionGroup(server.endpoints, 2);
  const kind = { path: PATH, streaming: false, check: () => undefined };
  const requests = new RequestSet(10, (index) => ({
    kind: { ...kind, writes: index % 2 === 0 },
    body: Uint8Array.of(index),
  }));
  try {
    await action(new PacedLoop(group, { ...options, requests }));
  } finally {
    group.close();
    await server.dispose();
  }
}

const answer = (call: ServerStreamCall): void => {
  call.send(Uint8Array.of(1));
  call.end();
};

const refuse = (call: ServerStreamCall): void => {
  call.fail({ code: 'Unavailable', message: 'etcdserver: request timed out' });
};

describe('PacedLoop', () => {
  it('counts every response and every write until the concurrent action completes', async () => {
    let made = 0;
    let end = (): void => undefined;
    const lasting = new Promise<void>((resolve) => {
      end = resolve;
    });
    await withLoop(
      (call) => {
        answer(call);
        if (++made === 20) end();
      },
      { perSecond: 2000 },
      async (loop) => {
        const stretch = loop.measure();
        await loop.during(() => lasting);
        assert.ok(made >= 20);
        assert.equal(stretch.answered, made);
        assert.equal(loop.writes, Math.ceil(made / 2));
        assert.equal(stretch.figures.refused, 0);
      },
    );
  });

  it('records a late response in the interval in which its request was due, timed from then', async () => {
    const held: ServerStreamCall[] = [];
    let isReleased = false;
    let end = (): void => undefined;
    const stalled = new Promise<void>((resolve) => {
      end = resolve;
    });
    await withLoop(
      (call) => {
        if (isReleased) answer(call);
        else if (held.push(call) === 30) end();
      },
      { perSecond: 1000 },
      async (loop) => {
        const stretch = loop.measure();
        await loop.during(async () => {
          await stalled;
          loop.measure();
          isReleased = true;
          for (const call of held) answer(call);
        });
        assert.ok(stretch.answered >= 30);
        // The first of thirty was due 29 ms before the last.
        assert.ok(stretch.figures.maxMs >= 28, `${stretch.figures.maxMs} ms`);
      },
    );
  });

  it('a low rate -> a request is sent when it is due, not an interval later', async () => {
    await withLoop(answer, { perSecond: 0.001 }, async (loop) => {
      await loop.during(() => pause(20));
      assert.equal(loop.writes, 1);
    });
  });

  it('round robin -> a light load reaches every endpoint equally', async () => {
    const stores = [new SmallStore(), new SmallStore()];
    const servers = await Promise.all(stores.map(serveStore));
    const group = new ConnectionGroup(
      servers.flatMap(({ endpoints }) => endpoints),
      2,
    );
    const requests = objectPuts({ count: 1_000_000, valueBytes: 8 });
    const loop = new PacedLoop(group, { perSecond: 100, requests, isRoundRobin: true });
    try {
      await loop.during(() => until('six puts', async () => loop.writes >= 6));
      const half = loop.writes / 2;
      assert.deepEqual(
        stores.map(({ keys }) => keys),
        [Math.ceil(half), Math.floor(half)],
      );
    } finally {
      group.close();
      await Promise.all(servers.map((server) => server.dispose()));
    }
  });

  it('an error fails the run, or is only counted if toleratesErrors is set', async () => {
    await withLoop(refuse, { perSecond: 1000 }, async (loop) => {
      await assert.rejects(
        loop.during(() => pause(20)),
        fails('BENCH_STATUS'),
      );
    });
    await withLoop(refuse, { perSecond: 1000, toleratesErrors: true }, async (loop) => {
      const stretch = loop.measure();
      await loop.during(() => pause(20));
      assert.ok(stretch.answered > 0);
      assert.equal(stretch.figures.refused, stretch.answered);
      assert.equal(loop.writes, 0);
      assert.equal(loop.writesRefused, Math.ceil(stretch.answered / 2));
    });
  });

  it('fails the run with the error of the concurrent action', async () => {
    const error = new BenchError('BENCH_ANSWER', 'no such thing');
    await withLoop(answer, { perSecond: 1000 }, async (loop) => {
      await assert.rejects(
        loop.during(() => Promise.reject(error)),
        error,
      );
    });
  });

  it('fails with BENCH_STALLED once inFlightMax requests have no response', async () => {
    assert.ok(IN_FLIGHT_MAX > 5);
    await withLoop(
      () => undefined,
      { perSecond: 5000, inFlightMax: 5 },
      async (loop) => {
        await assert.rejects(
          loop.during(() => pause(20)),
          fails('BENCH_STALLED'),
        );
      },
    );
  });
});
