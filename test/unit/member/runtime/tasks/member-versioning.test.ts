import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Cluster } from '../../../../../src/member/cluster/cluster.ts';
import type { MemberView } from '../../../../../src/member/runtime/member-view.ts';
import { MemberVersioning } from '../../../../../src/member/runtime/tasks/member-versioning.ts';
import { SeededRandom } from '../../../../sim/seeded-random.ts';
import { SimScheduler } from '../../../../sim/sim-scheduler.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';
import { periodicTasks } from '../../../../support/server/periodic.ts';
import { NO_VERSIONS } from '../../../../support/server/stub-member-ports.ts';

interface Versions {
  readonly version?: string;
  readonly limit?: string;
  readonly downgrade?: string;
}

/** The fields of each warning that a starting member logs. */
function warningsAtStart({ version, limit, downgrade }: Versions) {
  const scheduler = new SimScheduler(new SeededRandom(1));
  const logger = new RecordingLogger();
  const writer = { put: () => undefined, remove: () => undefined };
  const cluster = new Cluster({ cluster: 9n, local: 1n }, writer);
  if (version !== undefined) cluster.setVersion(version);
  cluster.setDowngrade(downgrade);
  new MemberVersioning(
    { downgradeCheckTimeMs: 0, maxClusterVersion: limit },
    { cluster, raft: { isLeader: false } as MemberView['raft'], propose: () => assert.fail() },
    {
      scheduler,
      periodic: periodicTasks(scheduler, logger),
      logger,
      fetchPeerVersions: NO_VERSIONS,
      onSettled: () => undefined,
      forceSnapshot: () => assert.fail(),
    },
  ).start();
  return logger.lines.filter(({ level }) => level === 'warn').map(({ fields }) => fields);
}

describe('the warning that the cluster version will rise', () => {
  for (const [versions, to, advice] of [
    [{ version: '3.5.0' }, '3.7', /--max-cluster-version=3\.5 .*etcdutl-ts downgrade 3\.5/],
    [{ version: '3.6.0' }, '3.7', /--max-cluster-version=3\.6 .*--target-version 3\.6/],
    [{ version: '3.5.0', limit: '3.6.0' }, '3.6', /--max-cluster-version=3\.5 /],
    [{ version: '3.4.0' }, '3.7', /^only a snapshot .* --max-cluster-version=3\.5 /],
  ] as const)
    it(`${JSON.stringify(versions)} -> names ${to}, the flag and the way back`, () => {
      const [warning = {}, ...others] = warningsAtStart(versions);
      assert.deepEqual([warning['to'], others], [to, []]);
      assert.match(String(warning['advice']), advice);
    });

  for (const versions of [
    {},
    { version: '3.0.0' },
    { version: '3.7.0' },
    { version: '3.5.0', limit: '3.5.0' },
    { version: '3.6.0', downgrade: '3.6.0' },
  ])
    it(`${JSON.stringify(versions)} -> none`, () => {
      assert.deepEqual(warningsAtStart(versions), []);
    });
});
