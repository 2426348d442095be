import assert from 'node:assert/strict';
import { it } from 'node:test';
import { SpaceReclaim } from '../../../../src/features/self-healing/space-reclaim.ts';
import { noUsage, type VisitUsage } from '../../../../src/mvcc/usage/key-usage.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';

/** A member under NOSPACE, whose usage walks end only in `finishWalk`. */
function fullMember() {
  const walks: (() => void)[] = [];
  const alarms = [{ memberID: 1n }];
  const logger = new RecordingLogger();
  const member = {
    health: { stateCondition: { rejectsClients: false } },
    conditions: { space: undefined },
    clock: { monotonicMs: () => 0 },
    raft: { id: 1n },
    cluster: { isLearner: false },
    size: { totalBytes: 8e6, inUseBytes: 1e6 },
    quota: { bytes: 8e6 },
    alarms: { isActive: () => alarms.length > 0, list: () => [...alarms] },
    defragment: async (scope: string) => {
      assert.equal(scope, 'worthwhile');
      member.size.totalBytes = 1e6;
    },
    propose: (kind: string, _request: unknown, done: (result: object) => void) => {
      if (kind === 'alarm') alarms.pop();
      done({});
    },
    store: {
      currentRevision: 9,
      compactRevision: -1,
      compactionsSettled: async () => undefined,
      walkUsage: (visit: VisitUsage) => {
        visit(Buffer.from('/a/b'), { ...noUsage(), historyBytes: 7e6 }, true);
        return new Promise((resolve) => walks.push(() => resolve(true)));
      },
    },
  };
  const reclaim = new SpaceReclaim(0, { member, logger } as never);
  const reasons = () => logger.lines.flatMap(({ fields }) => fields['reason'] ?? []);
  return { member, reclaim, reasons, finishWalk: () => walks.shift()?.() };
}

const REASON = 'NOSPACE: 8.0 MB of 8.0 MB used; largest prefixes: /a/ 7.0 MB';

it('space is reclaimed and the condition cleared during a count, which still logs the alarm', async () => {
  const { member, reclaim, reasons, finishWalk } = fullMember();
  const count = reclaim.report.run();
  assert.equal(member.conditions.space, 'NOSPACE: 8.0 MB of 8.0 MB used');
  await reclaim.run();
  assert.deepEqual(reclaim.actions, { compact: 1, defragment: 1, disarm: 1 });
  assert.equal(member.conditions.space, undefined);
  finishWalk();
  await count;
  assert.deepEqual([member.conditions.space, reasons()], [undefined, [REASON]]);
});

it('an alarm that stays -> one count logs the prefixes, and the condition names none', async () => {
  const { member, reclaim, reasons, finishWalk } = fullMember();
  const count = reclaim.report.run();
  finishWalk();
  await count;
  await reclaim.report.run();
  assert.deepEqual(
    [member.conditions.space, reasons()],
    ['NOSPACE: 8.0 MB of 8.0 MB used', [REASON]],
  );
});

it("a learner near its quota -> defragments, and leaves the cluster's history alone", async () => {
  const { member, reclaim } = fullMember();
  member.cluster.isLearner = true;
  await reclaim.run();
  assert.deepEqual([reclaim.actions.compact, reclaim.actions.defragment], [0, 1]);
});

/** Its garbage is spread so thinly that only a defragmentation of all files removes any. */
function memberWithThinGarbage(size: { totalBytes: number; inUseBytes: number }) {
  const { member, reclaim } = fullMember();
  const scopes: string[] = [];
  member.size = size;
  member.defragment = async (scope) => {
    scopes.push(scope);
    if (scope === 'all') size.totalBytes = size.inUseBytes;
  };
  return { member, reclaim, scopes };
}

it('garbage that a defragmentation has left -> no other until there is more', async () => {
  const { member, reclaim, scopes } = memberWithThinGarbage({ totalBytes: 7e6, inUseBytes: 6.7e6 });
  for (let run = 0; run < 3; run++) await reclaim.run();
  assert.deepEqual(scopes, ['worthwhile']);
  member.size.inUseBytes -= 2e5;
  await reclaim.run();
  assert.deepEqual(scopes, ['worthwhile', 'worthwhile']);
});

it('thin garbage that keeps NOSPACE raised -> all files are rewritten, and it is disarmed', async () => {
  const { reclaim, scopes } = memberWithThinGarbage({ totalBytes: 7.4e6, inUseBytes: 7e6 });
  await reclaim.run();
  assert.deepEqual([scopes, reclaim.actions.disarm], [['worthwhile', 'all'], 1]);
});

it('a compaction makes garbage behind the defragmentations -> another frees it, and NOSPACE is disarmed', async () => {
  const { member, reclaim } = fullMember();
  const size = { totalBytes: 9e6, inUseBytes: 8e6 };
  const removals = [7e5, 7e5];
  member.size = size;
  member.defragment = async () => {
    size.totalBytes = size.inUseBytes;
    size.inUseBytes -= removals.shift() ?? 0;
  };
  for (let run = 0; run < 3; run++) await reclaim.run();
  assert.equal(reclaim.actions.disarm, 1);
});
