import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { addLearner } from '../../../../src/features/self-healing/auto-join.ts';
import { load } from '../../../support/config-sources.ts';

const URL = 'http://10.0.0.4:2380';

function join(text: string, { isLeader = true, hasLearner = false } = {}) {
  const added: unknown[] = [];
  const member = {
    raft: { isLeader },
    linearizable: ({ run }: { run: () => void }) => run(),
    cluster: { members: [{ isLearner: false }, { isLearner: hasLearner }] },
    reconfiguration: {
      newMember: (peerURLs: string[], isLearner: boolean) => ({ id: 0xd4n, peerURLs, isLearner }),
      add: (one: unknown, done: (outcome: object) => void) => {
        added.push(one);
        done({});
      },
    },
  };
  const ports = { member, logger: { info: () => undefined } };
  const response = addLearner(text, [URL], ports as unknown as Parameters<typeof addLearner>[2]);
  return { added, response };
}

describe('auto-join', () => {
  it('HEAL-I12: a peer URL in --auto-join-urls is added as a learner', async () => {
    const { added, response } = join(URL);
    assert.equal(await response, 'd4');
    assert.deepEqual(added, [{ id: 0xd4n, peerURLs: [URL], isLearner: true }]);
  });

  for (const [name, text, options, reason] of [
    ['another URL', 'http://10.0.0.9:2380', {}, /does not list/],
    ['another URL beside a listed one', `${URL},http://10.0.0.9:2380`, {}, /does not list/],
    ['no URL', '', {}, /does not list/],
    ['asked as a follower', URL, { isLeader: false }, /not the leader/],
    ['a learner is waiting', URL, { hasLearner: true }, /has not been promoted/],
  ] as const) {
    it(`HEAL-I12: ${name} -> no member is added`, async () => {
      const { added, response } = join(text, options);
      await assert.rejects(response, reason);
      assert.deepEqual(added, []);
    });
  }

  it('--auto-join-urls requires --auto-rejoin or --auto-repair-interval', async () => {
    await assert.rejects(load({ argv: [`--auto-join-urls=${URL}`] }), /requires --auto-rejoin/);
    for (const flag of ['--auto-rejoin', '--auto-repair-interval=1h']) {
      const { config } = await load({ argv: [`--auto-join-urls=${URL}`, flag] });
      assert.equal(config.selfHealing.autoRejoin, true);
    }
  });
});
