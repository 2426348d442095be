import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { BenchError } from '../../../../bench/bench-error.ts';
import { ConnectionGroup } from '../../../../bench/load/connection-group.ts';
import { type KeptFigures, LeaseKeepers } from '../../../../bench/load/lease-keepers.ts';
import type { BidiCall } from '../../../../src/grpc/index.ts';
import {
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseService,
} from '../../../../src/pb/index.ts';
import { serveStore } from '../../../support/bench/small-store.ts';

const TTL_MS = 300;

/** Keeps ten leases, counted from 0, for three TTLs. `answer` is called for each request. */
async function keep(answer: (call: BidiCall, id: number) => void): Promise<KeptFigures> {
  const handler = (call: BidiCall): void =>
    call.onMessage((message) => answer(call, Number(LeaseKeepAliveRequest.decode(message).ID)));
  const { path } = LeaseService.methods.LeaseKeepAlive;
  const server = await serveStore({ table: new Map([[path, { kind: 'bidi', handler }]]) });
  const group = new ConnectionGroup(server.endpoints, 3);
  const leases = Array.from({ length: 10 }, (_, id) => ({ id, ttlMs: TTL_MS }));
  const keepers = new LeaseKeepers(group, leases);
  try {
    assert.equal(await keepers.during(() => pause(3 * TTL_MS, 'done')), 'done');
    return keepers.figures;
  } finally {
    group.close();
    await server.dispose();
  }
}

function tell(call: BidiCall, id: number, ttlS: number): void {
  call.send(LeaseKeepAliveResponse.encode({ header: undefined, ID: BigInt(id), TTL: ttlS }));
}

describe('LeaseKeepers', () => {
  it('renews every lease repeatedly, and loses none on a healthy server', async () => {
    const asked = new Map<number, number>();
    const { lost, silenceMs } = await keep((call, id) => {
      asked.set(id, (asked.get(id) ?? 0) + 1);
      tell(call, id, 1);
    });
    assert.equal(lost, 0);
    assert.ok(silenceMs > 0);
    assert.equal(asked.size, 10);
    assert.ok([...asked.values()].every((times) => times >= 3));
  });

  it('counts expired leases separately from leases whose renewals get no response', async () => {
    const startedAtMs = performance.now();
    const { lost, silent } = await keep((call, id) => {
      if (id === 5 && performance.now() < startedAtMs + 2 * TTL_MS) return;
      tell(call, id, id < 2 ? 0 : 1);
    });
    assert.equal(lost, 2);
    assert.ok(silent >= 1);
  });

  it('retries on a new stream after a keep-alive fails', async () => {
    let refusals = 0;
    const { lost } = await keep((call, id) => {
      if (id === 3 && refusals++ === 0) {
        call.fail({ code: 'Unavailable', message: 'etcdserver: no leader' });
      } else tell(call, id, 1);
    });
    assert.equal(lost, 0);
    assert.ok(refusals > 1);
  });

  it('fails with BENCH_ANSWER if a response has the wrong lease ID', async () => {
    await assert.rejects(
      keep((call, id) => tell(call, id + 1, 1)),
      (error) => error instanceof BenchError && error.code === 'BENCH_ANSWER',
    );
  });
});
