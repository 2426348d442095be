import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { KVService, RangeRequest, RangeResponse } from '../../../../src/pb/index.ts';
import { Ordered } from '../../../../src/proxy/grpc/ordered.ts';
import { ask, type Upstream } from '../../../../src/proxy/grpc/upstream.ts';

/** Fake members at `revisions`, used round robin. A linearizable read returns the highest. */
function members(...revisions: readonly number[]): Upstream & { readonly reads: string[] } {
  const reads: string[] = [];
  let next = 0;
  return {
    reads,
    call: async (_path, request) => {
      const { serializable } = RangeRequest.decode(request);
      reads.push(serializable ? 'one' : 'all');
      const own = revisions[next++ % revisions.length] ?? 0;
      const revision = serializable ? own : Math.max(...revisions);
      const header = { clusterId: 0n, memberId: 0n, revision, raftTerm: 0 };
      return RangeResponse.encode(RangeResponse.create({ header }));
    },
    open: () => assert.fail('nothing is streamed'),
  };
}

describe('Ordered', () => {
  it('a stale response from a lagging member -> retried as a linearizable read', async () => {
    const upstream = members(7, 5, 9);
    const ordered = new Ordered(upstream);
    const revisions: unknown[] = [];
    for (let n = 0; n < 4; n++) {
      const { header } = await ask(ordered, KVService.methods.Range, { serializable: true });
      revisions.push(header?.revision);
    }
    assert.deepEqual(revisions, [9, 9, 9, 9]);
    assert.equal(upstream.reads[0], 'all', 'the first read is linearizable');
  });
});
