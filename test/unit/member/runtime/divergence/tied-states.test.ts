import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  remainingTies,
  type Sighting,
  type TiedState,
} from '../../../../../src/member/runtime/divergence/tied-states.ts';

const TIED: TiedState = { appliedIndex: 100, syncedIndex: 90 };

const peer = (appliedIndex: number, lastIndex: number, installedIndex = 0): Sighting => ({
  appliedIndex,
  log: { lastIndex, syncedIndex: lastIndex, installedIndex },
  differs: false,
});
const revised = (state: TiedState | undefined, sighting: Sighting | undefined) =>
  remainingTies(['a'], { a: state }, new Map(sighting && [['a', sighting]]));

describe('DIVERGE-I6 the state of a tie', () => {
  const cases: [string, TiedState | undefined, Sighting | undefined, 'remains' | 'is gone'][] = [
    ['is silent', TIED, undefined, 'remains'],
    ['has lost only unsynced entries, and replays its log', TIED, peer(0, 90), 'remains'],
    ['had installed a snapshot before', TIED, peer(100, 100, 100), 'remains'],
    ['has installed the same side', TIED, { ...peer(200, 200, 200), reportsTie: true }, 'remains'],
    ['has a short log, and the tie has no stored state', undefined, peer(3, 3), 'remains'],
    ['is empty', TIED, peer(0, 0), 'is gone'],
    ['is empty, and the tie has no stored state', undefined, peer(0, 0), 'is gone'],
    ['was restored, or has an older volume', TIED, peer(89, 89), 'is gone'],
    ['has installed a snapshot since', TIED, peer(200, 200, 101), 'is gone'],
  ];
  for (const [text, state, sighting, outcome] of cases)
    it(`the peer ${text} -> it ${outcome}`, () => {
      assert.deepEqual(revised(state, sighting), outcome === 'remains' ? { a: state } : {});
    });

  it('a new state that differs too -> a tie with that state', () => {
    assert.deepEqual(revised(TIED, { ...peer(5, 7), differs: true }), {
      a: { appliedIndex: 5, syncedIndex: 5 },
    });
  });

  it('later entries are not part of it, so a volume from during the tie still has it', () => {
    assert.deepEqual(revised(TIED, { ...peer(500, 500), differs: true }), {
      a: { appliedIndex: 100, syncedIndex: 100 },
    });
  });
});
