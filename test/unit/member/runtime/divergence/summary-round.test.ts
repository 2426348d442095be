import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { SummaryRound } from '../../../../../src/member/runtime/divergence/summary-round.ts';
import { SeededRandom } from '../../../../sim/seeded-random.ts';
import { SimScheduler } from '../../../../sim/sim-scheduler.ts';

const A = { revision: 5, keys: 2, digest: 7 };
const B = { ...A, keys: 3 };
const USUAL = {
  appliedIndex: 10,
  isCopy: false,
  undecided: [],
  undecidedStates: {},
  log: { lastIndex: 10, syncedIndex: 10, installedIndex: 0 },
};
const PEERS = [2n, 3n].map((id) => ({
  id,
  name: '',
  peerURLs: [],
  clientURLs: [],
  isLearner: false,
}));

type Peer = (nowMs: number) => object | string | undefined;

/** When member 1 may serve, and who has outvoted it. A peer that returns undefined hangs. */
async function settle(...peers: Peer[]): Promise<[number | undefined, number]> {
  const time = new SimScheduler(new SeededRandom(1));
  const startMs = time.monotonicMs();
  const nowMs = (): number => time.monotonicMs() - startMs;
  const round = new SummaryRound(
    { id: 1n, index: 10, summary: A, standing: 'independent', voters: [1n, 2n, 3n] },
    {
      scheduler: time,
      callPeer: ({ id }) =>
        new Promise((resolve) => {
          const response = peers[Number(id) - 2]?.(nowMs());
          if (typeof response === 'string') resolve(response);
          else if (response !== undefined)
            resolve(JSON.stringify({ ...USUAL, id: String(id), ...response }));
        }),
    },
  );
  let settledMs: number | undefined;
  void round.run(PEERS, (isSettled) => {
    if (isSettled) settledMs ??= nowMs();
  });
  time.every(1000, () => undefined);
  await nextTurn();
  while (nowMs() < 10_000) await time.step();
  return [settledMs, round.comparison.outvotedBy.length];
}

const hangs: Peer = () => undefined;
const has =
  (summary: object, fromMs = 0): Peer =>
  (nowMs) =>
    nowMs >= fromMs ? { summary } : { appliedIndex: 9 };

describe('a round of summaries', () => {
  it('DIVERGE-I3: a start does not wait for a peer that cannot change the outcome', async () => {
    assert.deepEqual(await settle(has(A), hangs), [0, 0]);
  });

  it('DIVERGE-I8: a start waits for the only peer that can be compared, which may start a tie', async () => {
    assert.deepEqual(await settle(() => '404 page not found', has(B, 50)), [100, 0]);
  });

  it('DIVERGE-I3: a start waits for a peer that can, and that lags briefly', async () => {
    assert.deepEqual(await settle(has(B), hangs), [undefined, 0]);
    assert.deepEqual(await settle(has(B), has(B, 50)), [100, 2]);
  });

  it('DIVERGE-I4: a slower peer is still compared after a quorum has confirmed this member', async (t) => {
    const slower = t.mock.fn(has(B, 50));
    assert.deepEqual(await settle(has(A), slower), [0, 0]);
    assert.deepEqual(slower.mock.calls.at(-1)?.result, { summary: B });
  });

  it('peers that lag for long delay a start by a second, and are still compared', async () => {
    assert.deepEqual(await settle(has(B, 5000), has(B, 5000)), [1000, 2]);
  });

  it('DIVERGE-I2: another member at a reused address, or a malformed response, counts for nothing', async () => {
    const malformed = [{ id: '2', summary: B }, { summary: null }, { summary: {} }, 'null'];
    for (const response of malformed)
      assert.deepEqual(await settle(has(B), () => response), [0, 0]);
  });
});
