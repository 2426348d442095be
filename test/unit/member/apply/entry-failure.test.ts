import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BackendError } from '../../../../src/base/ports/backend.ts';
import type { Steps } from '../../../../src/base/steps.ts';
import { EntryFailedError, entryFailure } from '../../../../src/member/apply/entry-failure.ts';
import { Entry, EntryType } from '../../../../src/pb/index.ts';
import { SimMember } from '../../../sim/sim-member.ts';
import { put } from '../../../support/server/requests.ts';

describe('an exception in apply', () => {
  const bug = new TypeError('a bug');
  function* failLater(): Steps<never> {
    yield;
    yield;
    throw bug;
  }

  for (const [when, failing] of [
    ['at once', () => assert.fail(bug)],
    ['in a later step', failLater],
  ] as const) {
    it(`${when} -> is fatal, and names the entry`, async (t) => {
      const sim = new SimMember(1);
      await sim.start();
      const { store, raft } = sim.member;
      const [index, term] = [raft.appliedIndex + 1, raft.term];
      t.mock.method(store, 'put', failing);
      put(sim, 'k', 'v');
      await sim.until(() => sim.fatals.length > 0);
      const [error] = sim.fatals;
      assert.ok(error instanceof EntryFailedError);
      assert.equal(error.message, `failed to apply entry ${index} (term ${term}, put): a bug`);
      assert.equal(error.cause, bug);
      assert.ok(error.hint.includes(`--before-entry ${index}/${term},`));
    });
  }

  it('a failure of the disk keeps its code, and does not advise leaving the entry out', () => {
    const entry = Entry.create({ index: 7, term: 2, type: EntryType.EntryConfChange });
    const error = entryFailure(entry, new BackendError('BACKEND_IO', 'a bad sector'));
    assert.ok(error instanceof BackendError && error.code === 'BACKEND_IO' && !('hint' in error));
    assert.match(error.message, /^failed to apply entry 7 \(term 2, membership change\): a bad/);
  });
});
