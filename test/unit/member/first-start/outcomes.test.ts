/** FIRST-I1: every combination of flags and of two peers, against a recorded table. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type Outcome,
  PEERS,
  type Peer,
  play,
  type Scene,
} from '../../../support/server/first-start-scene.ts';

/**
 * The outcomes in release 0.12.0, which had one mechanism with `--auto-rejoin` and another without.
 * The columns are `--auto-rejoin`, `--initial-cluster-state`, how the peers list this member, and
 * `--auto-rejoin` at the peers. Group n pairs the nth of `PEERS` with itself and with each later one.
 */
const RECORDED = `
off new      initial off wccccxww ccccxww cccxww ccxcc cxcc xxx ww w
off new      initial on  wccccxww ccccxww cccxww ccxcc cxcc xxx ww w
off new      added   off wcwwwwww ccwwwww wwwwww wwwww wwww www ww w
off new      added   on  wcwwwwww ccwwwww wwwwww wwwww wwww www ww w
off new      learner off wcwwwwww ccwwwww wwwwww wwwww wwww www ww w
off new      learner on  wcwwwwww ccwwwww wwwwww wwwww wwww www ww w
off existing initial off xxjjjxxx xjjjxxx jjjxjj jjxjj jxjj xxx xx x
off existing initial on  xxjjjxxx xjjjxxx jjjxjj jjxjj jxjj xxx xx x
off existing added   off xxjjjxxx xjjjxxx jjjxjj jjxjj jxjj xxx xx x
off existing added   on  xxjjjxxx xjjjxxx jjjxjj jjxjj jxjj xxx xx x
off existing learner off xxjjjxxx xjjjxxx jjjxjj jjxjj jxjj xxx xx x
off existing learner on  xxjjjxxx xjjjxxx jjjxjj jjxjj jxjj xxx xx x
on  new      initial off wwwrrrxx ccrrrxx cccrcc ccrcc crcc rrr xw x
on  new      initial on  wwwrrrxx ccrrrxx crrrrr rrrrr rrrr rrr xw x
on  new      added   off wwwrrrxx ccrrrxx cjjrjj jjrjj jrjj rrr xw x
on  new      added   on  wwwrrrxx ccrrrxx cjrrjj jrrjj rrrr rrr xw x
on  new      learner off wwwjjrxx ccjjrxx cjjrjj jjrjj jrjj rrr xw x
on  new      learner on  wwwjrrxx ccjrrxx cjrrjj jrrjj rrrr rrr xw x
on  existing initial off wwwrrrxx wcrrrxx cjjrjj jjrjj jrjj rrr xw x
on  existing initial on  wwwrrrxx wcrrrxx crrrrr rrrrr rrrr rrr xw x
on  existing added   off wwwrrrxx wcrrrxx cjjrjj jjrjj jrjj rrr xw x
on  existing added   on  wwwrrrxx wcrrrxx cjrrjj jrrjj rrrr rrr xw x
on  existing learner off wwwjjrxx wcjjrxx cjjrjj jjrjj jrjj rrr xw x
on  existing learner on  wwwjrrxx wcjrrxx cjrrjj jrrjj rrrr rrr xw x
`;

const OUTCOMES: Record<string, Outcome> = {
  c: 'creates',
  j: 'joins',
  r: 'replaces',
  w: 'waits',
  x: 'refuses',
};

/** Where the two mechanisms differed, the stricter one applies. No wait or refusal has become a start. */
function expected(scene: Scene, recorded: Outcome): Outcome {
  const { entry, peersRejoin } = scene;
  const count = counter(scene);
  if (recorded === 'waits' || recorded === 'refuses') return recorded;
  // A peer's word that it has met this member counts without auto-rejoin too.
  const hasRun = count('seen') > 0 || (peersRejoin === true && count('met') > 0);
  if (hasRun) return recorded === 'replaces' ? recorded : 'refuses';
  // Both other voters must list a voter as never started.
  const listing = count('forming', 'unseen', 'met');
  if (count('down', 'empty', 'forming') < 2)
    return entry !== 'learner' && listing < 2 ? 'waits' : recorded;
  return expectedIfNoneHasServed(scene, recorded);
}

function counter({ peers }: Scene): (...kinds: Peer[]) => number {
  return (...kinds) => peers.filter((peer) => kinds.includes(peer)).length;
}

/** Only the state `new` writes the initial members, and only into their own cluster. */
function expectedIfNoneHasServed(scene: Scene, recorded: Outcome): Outcome {
  const { entry, flags = [] } = scene;
  const count = counter(scene);
  const listing = count('forming', 'unseen', 'met');
  if (flags.includes('--initial-cluster-state=existing'))
    return count('down') > 0 ? 'waits' : 'joins';
  return flags.includes('--auto-rejoin') && entry !== 'initial' && listing > 0 ? 'waits' : recorded;
}

describe('FIRST-I1: the outcome of a start without data', () => {
  const pairs = PEERS.flatMap((b, at) => PEERS.slice(at).map((c) => [b, c]));
  for (const row of RECORDED.trim().split('\n')) {
    const [autoRejoin, state, entry, peersRejoin, ...groups] = row.split(/ +/);
    it(`auto-rejoin ${autoRejoin}, state ${state}, listed as ${entry}, peers' auto-rejoin ${peersRejoin}`, async () => {
      const letters = groups.join('');
      assert.equal(letters.length, pairs.length);
      for (const [at, peers] of pairs.entries()) {
        const scene = {
          peers,
          entry: entry as 'initial',
          peersRejoin: peersRejoin === 'on',
          flags: [
            `--initial-cluster-state=${state}`,
            ...(autoRejoin === 'on' ? ['--auto-rejoin'] : []),
          ],
        };
        const recorded = OUTCOMES[letters.charAt(at)] as Outcome;
        assert.equal((await play(scene, 300)).outcome, expected(scene, recorded), peers.join());
      }
    });
  }
});
