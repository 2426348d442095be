import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LeaderConfirmation } from '../../../../../src/member/runtime/leases/leader-confirmation.ts';
import type { RoleName } from '../../../../../src/raft/index.ts';

function setUp() {
  let newest = 0;
  const sent: number[] = [];
  const raft = {
    role: 'leader' as RoleName,
    term: 2,
    isSoleVoter: false,
    confirmedHeartbeat: 0,
    provenFollower: () => 0n,
    isConfirmed: (number: number): boolean => raft.isSoleVoter || raft.confirmedHeartbeat >= number,
    numberHeartbeats: () => ++newest,
    sendHeartbeats: () => void sent.push(newest),
  };
  const clock = { nowMs: 0, monotonicMs: (): number => clock.nowMs };
  const scheduler = { after: () => ({ cancel: () => undefined }) };
  const confirmation = new LeaderConfirmation({
    raft,
    wake: () => undefined,
    clock,
    scheduler,
    mayOverlap: () => true,
  });
  const seen: string[] = [];
  const ask = (name: string) =>
    confirmation.confirm(undefined, (leads) => seen.push(`${name} ${leads}`));
  const turn = (changes: Partial<typeof raft> = {}) => {
    Object.assign(raft, changes);
    confirmation.advance();
  };
  return { raft, clock, confirmation, sent, seen, ask, turn };
}

describe('leader confirmation', () => {
  it('NODE-I13: the calls of a turn share one round, and a later call needs the next', () => {
    const { sent, seen, ask, turn } = setUp();
    ask('a');
    ask('b');
    turn();
    ask('c');
    turn();
    assert.deepEqual([sent, seen], [[1], []]);
    turn({ confirmedHeartbeat: 1 });
    assert.deepEqual(
      [sent, seen],
      [
        [1, 2],
        ['a true', 'b true'],
      ],
    );
    turn({ confirmedHeartbeat: 2 });
    assert.deepEqual([sent, seen.at(-1)], [[1, 2], 'c true']);
  });

  it('NODE-I13: rounds overlap, and each needs its own heartbeats', () => {
    const { clock, sent, seen, ask, turn } = setUp();
    for (const name of ['a', 'b', 'c']) {
      ask(name);
      turn();
      clock.nowMs += 5;
    }
    assert.deepEqual(sent, [1, 2, 3]);
    turn({ confirmedHeartbeat: 2 });
    assert.deepEqual(seen, ['a true', 'b true']);
  });

  it('NODE-I13: responses to heartbeats from before a call do not confirm it', () => {
    const { confirmation, seen, ask, turn } = setUp();
    confirmation.tick();
    ask('a');
    turn({ confirmedHeartbeat: 1 });
    turn();
    assert.deepEqual(seen, []);
  });

  it("a round's heartbeats are lost -> those of the next tick confirm it", () => {
    const { confirmation, seen, ask, turn } = setUp();
    ask('a');
    turn();
    confirmation.tick();
    turn({ confirmedHeartbeat: 2 });
    assert.deepEqual(seen, ['a true']);
  });

  it('NODE-I13: leadership is lost, or the member stops -> waiting and later calls fail', () => {
    for (const how of ['deposed', 'stopped']) {
      const { confirmation, seen, ask, turn } = setUp();
      ask('a');
      turn();
      ask('b');
      if (how === 'stopped') confirmation.stop();
      else turn({ role: 'follower' });
      ask('c');
      assert.deepEqual(seen, ['a false', 'b false', 'c false']);
    }
  });

  it("NODE-I13: a later term's numbers do not confirm a round", () => {
    const { seen, ask, turn } = setUp();
    ask('a');
    turn();
    turn({ term: 4, confirmedHeartbeat: 9 });
    assert.deepEqual(seen, ['a false']);
  });

  it('a sole voter -> confirmed at once', () => {
    const { raft, sent, seen, ask } = setUp();
    raft.isSoleVoter = true;
    ask('a');
    assert.deepEqual([sent, seen], [[], ['a true']]);
  });

  it('NODE-I31: tick reports whether a quorum has responded since the previous tick', () => {
    const { raft, confirmation } = setUp();
    const after = (confirmedHeartbeat: number) => {
      Object.assign(raft, { confirmedHeartbeat });
      return confirmation.tick();
    };
    assert.deepEqual([0, 1, 1, 3].map(after), [false, true, false, true]);
  });
});
