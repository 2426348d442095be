import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type ClusterMethodPorts,
  ClusterMethods,
} from '../../../../../src/features/console/api/cluster-methods.ts';
import type { ConsoleMethods } from '../../../../../src/features/console/api/console-method.ts';
import { MemberFacts, type MembersResponse } from '../../../../../src/pb/generated/console.ts';

/** Calls a method at a member whose only peer, `b`, responds with `response`. */
async function callWith(response: Uint8Array, name: string, request = {}): Promise<unknown> {
  const peer = { id: 2n, name: 'b', peerURLs: [], clientURLs: [], isLearner: false };
  const member = {
    cluster: { localId: 1n, members: [peer], member: () => peer, checkExists: () => undefined },
    raft: { committedIndex: 10, leader: 1n, leaderKnownSinceMs: 0, matchOf: () => undefined },
    alarms: { list: () => [] },
    clock: { monotonicMs: () => 0 },
    health: { peers: new Map(), isSynced: () => true, spareVoters: 0 },
  };
  const ports = {
    member,
    extensionRpc: { ask: async () => response },
    peers: { activeSince: () => 0 },
  };
  const handlers = new Map<string, (request: object) => unknown>();
  const add = (method: { name: string }, handler: () => unknown) =>
    handlers.set(method.name, handler);
  new ClusterMethods(ports as unknown as ClusterMethodPorts).entries({
    forUsers: add,
    forRoot: add,
  } as unknown as ConsoleMethods);
  return handlers.get(name)?.(request);
}

describe('ClusterMethods', () => {
  const invalid = Uint8Array.of(0x0a, 5);

  it('lists a peer whose slow requests are invalid as not asked', async () => {
    assert.deepEqual(await callWith(invalid, 'SlowRequests'), { requests: [], notAsked: ['b'] });
  });

  it('names a peer whose series are invalid', async () => {
    const series = callWith(invalid, 'Series', { member: 2n, isDay: false });
    await assert.rejects(series, { code: 'Unavailable', message: /^b: invalid response/ });
  });

  it('gives no lag for a peer that reports a negative index', async () => {
    const facts = MemberFacts.encode(MemberFacts.create({ applied: -Number.MAX_SAFE_INTEGER }));
    const { members } = (await callWith(facts, 'Members')) as MembersResponse;
    assert.equal(members[0]?.behind, -1);
  });
});
