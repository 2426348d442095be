import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { failureOf } from '../../../../src/member/api/rpc-errors.ts';
import { type PlayedCall, PlayedCluster } from '../../../support/proxy/played-cluster.ts';

const NO_LEADER = failureOf('SERVER_NO_LEADER');

/** With a stream for the watcher `a`, and one for `t`, which has a token. */
async function startCluster(): Promise<[PlayedCluster, PlayedCall]> {
  const cluster = new PlayedCluster();
  cluster.follow('t', 5, { token: 't' });
  cluster.last.accept(4);
  await cluster.pass(1000);
  return [cluster, cluster.leaderCalls[0] as PlayedCall];
}

function redirect(cluster: PlayedCluster): void {
  cluster.readFailure = NO_LEADER;
  cluster.calls[0]?.events.onEnd(failureOf('SERVER_REDIRECTED'));
}

async function passLeaderless(cluster: PlayedCluster, seconds: number): Promise<void> {
  for (let passed = 0; passed < seconds; passed++) {
    for (const { isOpen, events } of cluster.calls) if (isOpen) events.onLeaderless?.();
    await cluster.pass(1000);
  }
}

describe('PROXY-I15: clients that require a leader', () => {
  const endings: Readonly<Record<string, (call: PlayedCall) => void>> = {
    'ends the streams that require a leader': (call) => call.cancel(),
    freezes: (call) => Object.assign(call, { isSilent: true }),
  };
  for (const [name, end] of Object.entries(endings)) {
    it(`wait until their member ${name}`, async () => {
      const [cluster, leaderCall] = await startCluster();
      redirect(cluster);
      await passLeaderless(cluster, 200);
      assert.equal(cluster.told.size, 0);
      end(leaderCall);
      await passLeaderless(cluster, 1);
      assert.deepEqual([...cluster.told].sort(), ['a no leader', 't no leader']);
    });
  }

  it('fail when their own stream is ended, or after 250 s, if a balancer hides a frozen member', async () => {
    const [cluster] = await startCluster();
    cluster.readFailure = NO_LEADER;
    cluster.calls[0]?.events.onEnd(NO_LEADER);
    await passLeaderless(cluster, 1);
    assert.deepEqual([...cluster.told], ['a no leader']);
    await passLeaderless(cluster, 251);
    assert.deepEqual([...cluster.told], ['a no leader', 't no leader']);
  });

  it('wait for their member if it redirects a stream that has just been opened', async () => {
    const cluster = new PlayedCluster();
    redirect(cluster);
    await passLeaderless(cluster, 20);
    assert.equal(cluster.told.size, 0);
  });

  it('an ended stream is replaced only when there is a leader again', async () => {
    const [cluster, leaderCall] = await startCluster();
    redirect(cluster);
    leaderCall.cancel();
    await passLeaderless(cluster, 10);
    assert.equal(cluster.leaderCalls.length, 1);
    cluster.readFailure = undefined;
    await cluster.pass(6000);
    assert.deepEqual(
      cluster.leaderCalls.map(({ isOpen }) => isOpen),
      [false, true],
    );
  });

  it('cost one empty stream at each member that has watchers', async () => {
    const [cluster, leaderCall] = await startCluster();
    await cluster.pass(5000);
    assert.deepEqual([cluster.leaderCalls.length, leaderCall.requests], [1, []]);
    for (const call of cluster.calls) call.endpoint = 'other:2379';
    await cluster.pass(1000);
    const open = cluster.leaderCalls.filter(({ isOpen }) => isOpen);
    assert.deepEqual(
      open.map(({ options }) => options),
      [{ metadata: { hasleader: 'true' }, stayAt: 'other:2379' }],
    );
  });

  it('the last watcher leaves -> so does that stream', async () => {
    const cluster = new PlayedCluster();
    await cluster.pass(1000);
    cluster.first.feed?.remove(cluster.first);
    assert.equal(cluster.leaderCalls[0]?.isOpen, false);
  });
});
