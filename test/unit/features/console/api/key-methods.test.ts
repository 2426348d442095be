import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NOBODY } from '../../../../../src/auth/index.ts';
import { EMPTY_BYTES, fromLatin1, latin1 } from '../../../../../src/base/bytes.ts';
import { ChangeNotes, NOTES_MAX } from '../../../../../src/features/console/api/change-notes.ts';
import { consoleMethods } from '../../../../../src/features/console/api/console-method.ts';
import { KeyMethods, VERSIONS_MAX } from '../../../../../src/features/console/api/key-methods.ts';
import {
  children,
  FOLDERS_MAX,
  HITS_MAX,
  search,
} from '../../../../../src/features/console/api/key-walks.ts';
import { Callers } from '../../../../../src/member/api/callers.ts';
import { unaryHandler } from '../../../../../src/member/api/relayed/main-thread-methods.ts';
import { deltaQuantile } from '../../../../../src/member/meters/histogram-delta.ts';
import { KeyBrowser, KeyIndex, prefixSpan, ValueCache } from '../../../../../src/mvcc/index.ts';
import {
  ConsoleService,
  HistoryRequest,
  HistoryResponse,
} from '../../../../../src/pb/generated/console.ts';
import { CompactionRequest, CompactionResponse } from '../../../../../src/pb/index.ts';
import { SimMember } from '../../../../sim/sim-member.ts';
import { FakeUnaryCall } from '../../../../support/server/fake-calls.ts';
import { answered, written } from '../../../../support/server/requests.ts';

function walkOver(keys: readonly string[], prefix = '') {
  const index = new KeyIndex();
  for (const [at, key] of keys.entries()) index.put(fromLatin1(key), at + 2, 0);
  const browser = new KeyBrowser({ index, values: new ValueCache({ bytesMax: 1 << 20 }) });
  return { spans: [prefixSpan(fromLatin1(prefix))], step: async () => browser };
}

async function folders(
  keys: readonly string[],
  prefix: string,
  separator = '/',
  from = EMPTY_BYTES,
) {
  const found = await children(
    { prefix: fromLatin1(prefix), separator: fromLatin1(separator), from },
    walkOver(keys, prefix),
  );
  return {
    names: found.folders.map((one) => `${latin1(one.prefix)} ${one.keys}`),
    next: found.next,
  };
}

describe("the console's view of keys", () => {
  it('lists folders with key counts, collapsing chains, for any separator', async () => {
    const keys = ['/a', '/a/', '/a//x', '/a/b/c/1', '/a/b/c/2', '/d/e/f', 'x::y::z', '\xff/\xff'];
    assert.deepEqual((await folders(keys, '')).names, ['/a/ 4', '/d/e/ 1', '\xff/ 1']);
    assert.deepEqual((await folders(keys, '/a/')).names, ['/a// 1', '/a/b/c/ 2']);
    assert.deepEqual((await folders(keys, '', '::')).names, ['x::y:: 1']);
  });

  it('a diverged member rejects all requests for keys', async () => {
    const sim = new SimMember(1);
    await sim.start();
    const methods = consoleMethods(
      new Callers({ trustsCommonNames: false }, sim.member),
      assert.ifError,
    );
    const table = new Map(new KeyMethods(sim.member, new ChangeNotes()).entries(methods));
    sim.member.health.stateCondition.set('differs');
    for (const name of ['Children', 'Search', 'Page', 'History'] as const) {
      const call = new FakeUnaryCall();
      unaryHandler(table, ConsoleService.methods[name].path)(call, EMPTY_BYTES);
      await sim.until(() => call.isOver);
      assert.equal(
        call.failure?.message,
        'etcdserver: this member is repairing its state, or has diverged and needs a repair',
        name,
      );
    }
  });

  it('results beyond FOLDERS_MAX or HITS_MAX are truncated and marked as such', async () => {
    const keys = Array.from({ length: 1200 }, (_, at) => `${1000 + at}/k.*`);
    const first = await folders(keys, '');
    assert.equal(first.names.length, FOLDERS_MAX);
    assert.equal((await folders(keys, '', '/', first.next)).names[0], '1500/ 1');
    const found = (text: string) =>
      search({ prefix: EMPTY_BYTES, text: fromLatin1(text), limit: 5000 }, walkOver(keys));
    const { hits, more } = await found('.*');
    assert.deepEqual(
      [hits.length, more, await found('1.*')],
      [HITS_MAX, true, { hits: [], more: false }],
    );
  });

  it('history is paged by VERSIONS_MAX, back to the compact revision', async () => {
    const sim = new SimMember(1);
    await sim.start();
    for (let at = 2; at <= 61; at++) await written(sim, at === 10 ? 'other' : 'k', `v${at}`);
    await answered(
      sim,
      sim.unary('/etcdserverpb.KV/Compact', CompactionRequest, { revision: 10, physical: false }),
      CompactionResponse,
    );
    const methods = consoleMethods(
      new Callers({ trustsCommonNames: false }, sim.member),
      assert.ifError,
    );
    const table = new Map(new KeyMethods(sim.member, new ChangeNotes()).entries(methods));
    const history = async (revision: number) => {
      const call = new FakeUnaryCall();
      unaryHandler(table, '/etcdts.Console/History')(
        call,
        HistoryRequest.encode({ key: fromLatin1('k'), revision }),
      );
      return (await answered(sim, call, HistoryResponse)).versions.map(({ value }) =>
        latin1(value),
      );
    };
    assert.equal((await history(0)).length, VERSIONS_MAX);
    assert.deepEqual(await history(11), ['v11', 'v9']);
  });

  it('history rejects a negative revision, and takes one in the future as the newest', async () => {
    const sim = new SimMember(1);
    await sim.start();
    await written(sim, 'k', 'v');
    const methods = consoleMethods(
      new Callers({ trustsCommonNames: false }, sim.member),
      assert.ifError,
    );
    const table = new Map(new KeyMethods(sim.member, new ChangeNotes()).entries(methods));
    const history = (revision: number): FakeUnaryCall => {
      const call = new FakeUnaryCall();
      const request = HistoryRequest.encode({ key: fromLatin1('k'), revision });
      unaryHandler(table, '/etcdts.Console/History')(call, request);
      return call;
    };
    for (const revision of [-1, -2, Number.MIN_SAFE_INTEGER]) {
      const call = history(revision);
      await sim.until(() => call.isOver);
      assert.equal(call.failure?.code, 'InvalidArgument');
    }
    const future = await answered(sim, history(Number.MAX_SAFE_INTEGER), HistoryResponse);
    assert.deepEqual([future.versions.length, future.newer], [1, 0]);
    assert.equal((await answered(sim, history(1), HistoryResponse)).newer, 2);
  });

  it('ChangeNotes finds revisions whose sum exceeds 2^53', () => {
    const notes = new ChangeNotes();
    const put = { id: 0n, kind: 'put', identity: NOBODY } as never;
    const times = [1, 2, 3, 4, 5, 6, 7, 8];
    for (const ms of times) notes.note(2 ** 52 + ms, put, ms);
    assert.deepEqual(
      times.map((ms) => notes.revisionAt(ms) - 2 ** 52),
      times,
    );
  });

  it('ChangeNotes keeps NOTES_MAX consecutive revisions, and older time marks', () => {
    const notes = new ChangeNotes();
    const put = { id: 0n, kind: 'put', identity: NOBODY } as never;
    notes.mark(1, 15);
    for (let revision = 2; revision <= NOTES_MAX + 5; revision++)
      notes.note(revision, put, 10 * revision);
    assert.deepEqual(
      [5, 6].map((revision) => notes.authorOf(revision, [])?.timeMs),
      [undefined, 60],
    );
    assert.deepEqual(
      [14, 59, 60, 1005].map((ms) => notes.revisionAt(ms)),
      [0, 1, 6, 100],
    );
    notes.note(NOTES_MAX + 9, put, 0);
    assert.equal(notes.authorOf(NOTES_MAX + 7, []), undefined);
  });

  it('deltaQuantile uses only the observations between two histogram readings', () => {
    assert.equal(deltaQuantile(0.5, [1, 2], [100, 100, 100], [100, 110, 110]), 1.5);
    assert.equal(deltaQuantile(0.5, [1, 2], [5, 5, 5], [5, 5, 5]), 0);
  });
});
