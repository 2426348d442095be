// run: alone, with threads

/** A learner's disk must not burden etcd's leader. It runs alone, since another test's `mount` could wait for a hung device. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { HUNG_MS } from '../../../src/member/runtime/peers/learner-silence.ts';
import { HangingDevice, hangingDeviceSkipReason } from '../../support/faults/hanging-device.ts';
import { SmallDisk, smallDiskSkipReason } from '../../support/faults/small-disk.ts';
import { assertNoMoreSnapshots, etcdCluster, metric } from '../../support/learner-trial.ts';
import { untilLogged } from '../../support/member-log.ts';
import { liveSkipReason } from '../../support/processes.ts';
import { until } from '../../support/until.ts';

describe('a learner in a cluster of etcd', { skip: liveSkipReason('etcd') }, () => {
  it('a full disk -> the leader stops sending snapshots', {
    skip: smallDiskSkipReason(),
  }, async (t) => {
    const disk = new SmallDisk(100);
    const { leader, launchLearner, fill, alarms } = await etcdCluster(t, ['--snapshot-count=100']);
    t.after(() => disk.dispose());
    await fill(5500, 10_000);
    const learner = await launchLearner({ folder: disk.folder });
    await untilLogged(learner, 'failed to save incoming database snapshot');
    await assertNoMoreSnapshots(leader);
    await fill(100, 10);
    assert.deepEqual(await alarms(), []);
  });

  it('a disk that hangs until the learner needs a snapshot -> the leader sends none meanwhile', {
    skip: hangingDeviceSkipReason(),
  }, async (t) => {
    const device = new HangingDevice();
    const started = await etcdCluster(t, ['--snapshot-count=100'], () => device.resume());
    const { leader, launchLearner, fill } = started;
    t.after(() => device.dispose());
    await device.mount();
    const learner = await launchLearner({ folder: device.folder });
    await untilLogged(learner, 'ready to serve client requests');
    device.pause();
    await fill(100, 10);
    await untilLogged(learner, 'member is stalled');
    await sleep(HUNG_MS);
    // As after a network outage: the leader no longer has the entries that the learner lacks.
    learner.signal('SIGSTOP');
    await fill(7000, 10);
    learner.signal('SIGCONT');
    await assertNoMoreSnapshots(leader);
    device.resume();
    const keys = (): Promise<number> => metric(learner, 'etcd_debugging_mvcc_keys_total');
    await until('all keys', async () => (await keys()) === 7000);
  });

  it('a disk that hangs during a snapshot -> the leader is released; the learner joins later', {
    skip: hangingDeviceSkipReason(),
  }, async (t) => {
    const device = new HangingDevice();
    const started = await etcdCluster(t, ['--snapshot-count=100'], () => device.resume());
    const { leader, launchLearner, fill } = started;
    t.after(() => device.dispose());
    await device.mount();
    await fill(5500, 20_000);
    const learner = await launchLearner({ folder: device.folder });
    await untilLogged(learner, 'receiving database snapshot');
    device.pause();
    await until('the abort', () => learner.log.includes('stopped accepting the snapshot'), 150_000);
    await assertNoMoreSnapshots(leader);
    await fill(100, 10);
    device.resume();
    await untilLogged(learner, 'ready to serve client requests');
  });
});
