/** A member that cannot read its backend while it makes a snapshot for another member. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BackendError, Bucket } from '../../../../src/base/ports/backend.ts';
import { lagging } from '../../../support/server/installs.ts';
import type { MemberPair } from '../../../support/server/member-pair.ts';

/** Makes scans of the leader's history fail, until the returned function is called. */
function failScans({ leader: { backend } }: MemberPair, error: Error): () => void {
  const scan = backend.scan.bind(backend);
  backend.scan = (options) =>
    options.bucket === Bucket.key
      ? { next: () => Promise.reject(error), close: () => Promise.resolve() }
      : scan(options);
  return () => {
    backend.scan = scan;
  };
}

describe('member: a snapshot cannot read the backend', () => {
  // The bbolt format hits the error while its size is computed, a row stream while it is sent.
  for (const format of ['bbolt', 'rows'] as const) {
    for (const [code, message] of [
      ['BACKEND_CORRUPT', 'rows in 1.rows, offset 0 are corrupt: checksum mismatch'],
      ['BACKEND_IO', 'backend: read 1.rows: EIO: i/o error'],
      ['BACKEND_IO', 'IO error: 000005.ldb: Input/output error'],
    ] as const) {
      it(`MEMBER-I7: ${format}, ${message} -> one fatal error, even if leadership cannot be transferred`, async () => {
        const pair = await lagging();
        const error = new BackendError(code, message);
        failScans(pair, error);
        pair.format = format;
        pair.isCut = false;
        await pair.pass(5000);
        assert.deepEqual(pair.leader.fatals, [error]);
      });
    }

    it(`MEMBER-I7: ${format}, too many open files -> the leader retries`, async () => {
      const pair = await lagging();
      const error = new BackendError('BACKEND_IO', 'IO error: 000005.ldb: Too many open files');
      const recover = failScans(pair, error);
      pair.format = format;
      pair.isCut = false;
      await pair.pass(5000);
      const { member } = pair.leader;
      await pair.settled(member.stateSnapshot().catch((failure) => member.requestFailed(failure)));
      recover();
      await pair.caughtUp();
      assert.deepEqual(pair.leader.fatals, []);
    });
  }
});
