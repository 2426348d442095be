import assert from 'node:assert/strict';
import { it } from 'node:test';
import { membershipIn } from '../../../../src/member/state-transfer/snapshot-membership.ts';
import { open, streamed } from '../../../support/core/bbolt/bbolt-files.ts';

it('membershipIn reads a bucket that is larger than one cursor batch', () => {
  const name = 'x'.repeat(600_000);
  const rows = [1, 2, 3].map((id) => [id, JSON.stringify({ id, peerURLs: [], name })] as const);
  const { members } = membershipIn(open(streamed({ members: Object.fromEntries(rows) })));
  assert.deepEqual(
    members.map(({ id }) => id),
    [1n, 2n, 3n],
  );
});
