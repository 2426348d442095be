import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type ClusterMember, memberJson } from '../../../../src/member/cluster/member.ts';
import type { MembershipReplay } from '../../../../src/member/data-dir/membership-replay.ts';
import { logPromotions } from '../../../../src/member/data-dir/promotions.ts';
import { open, streamed } from '../../../support/core/bbolt/bbolt-files.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';

const replay = { cluster: { id: 0xcn, localId: 1n } } as unknown as MembershipReplay;

function member(id: bigint, isLearner: boolean): ClusterMember {
  return { id, isLearner, peerURLs: ['http://p:1'], name: 'm', clientURLs: ['http://c:1'] };
}

/** What is logged if the .snap file has the members `atSnapshot`, and the database has `rows`. */
function logged(atSnapshot: ClusterMember, rows: Readonly<Record<string, string>>) {
  const logger = new RecordingLogger();
  const membership = { removed: [], version: '3.5.0', downgradeTarget: undefined };
  const promotions = {
    atSnapshot: { ...membership, members: [atSnapshot] },
    membership: { ...membership, members: [member(10n, false)] },
    promoted: atSnapshot.isLearner ? [10n] : [],
  };
  logPromotions(replay, open(streamed({ members: rows })), promotions, logger);
  return logger.lines.map(({ level, message, fields }) => [level, message, fields]);
}

const VOTER =
  '{ID:a RaftAttributes:{PeerURLs:[http://p:1] IsLearner:false} Attributes:{Name:m ClientURLs:[http://c:1]}}';
const learner = member(10n, true);
const voter = member(10n, false);

describe('promoted learners in an in-place migration', () => {
  it('a learner in the database is a voter in the .snap file -> logged as synced', () => {
    assert.deepEqual(logged(voter, { a: memberJson(learner) }), [
      ['warn', 'Syncing member in v3store', { member: VOTER }],
    ]);
  });

  it('a learner in the database is promoted in the WAL -> logged as forcibly promoted', () => {
    assert.deepEqual(logged(learner, { a: memberJson(learner) }), [
      ['info', 'Forcibly apply member promotion request in v3store', { member: VOTER }],
    ]);
  });

  it('the database already has the promotion -> logged as ignored', () => {
    const ids = { 'cluster-id': 'c', 'local-member-id': '1', 'promoted-member-id': 'a' };
    assert.deepEqual(logged(learner, { a: memberJson(voter) }), [
      ['info', 'ignore already promoted member in v3store', ids],
    ]);
  });

  it('no promotion, or a malformed row -> nothing is logged', () => {
    assert.deepEqual(logged(voter, { a: memberJson(voter) }), []);
    assert.deepEqual(logged(voter, { a: 'no JSON' }), []);
  });
});
