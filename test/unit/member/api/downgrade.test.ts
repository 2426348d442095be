import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Bucket } from '../../../../src/base/ports/backend.ts';
import { utf8Text } from '../../../../src/base/utf8.ts';
import {
  DowngradeAction,
  DowngradeRequest,
  DowngradeResponse,
  StatusRequest,
  StatusResponse,
} from '../../../../src/pb/index.ts';
import { SimMember } from '../../../sim/sim-member.ts';
import { answered, written } from '../../../support/server/requests.ts';

const { VALIDATE, ENABLE, CANCEL } = DowngradeAction;

async function started() {
  const sim = new SimMember(1);
  await sim.start();
  return sim;
}

const send = (sim: SimMember, action: number, version = '') =>
  sim.unary('/etcdserverpb.Maintenance/Downgrade', DowngradeRequest, { action, version });

/** Sends a Downgrade request that must succeed, and returns the version in the response. */
async function downgrade(sim: SimMember, action: number, version?: string): Promise<string> {
  const { header, version: current } = await answered(
    sim,
    send(sim, action, version),
    DowngradeResponse,
  );
  assert.equal(header?.revision, sim.member.store.currentRevision);
  return current;
}

/** Sends a Downgrade request that must fail, and returns its status code and message. */
async function downgradeError(sim: SimMember, action: number, version?: string): Promise<string> {
  const call = send(sim, action, version);
  await sim.until(() => call.isOver);
  return `${call.failure?.code} ${call.failure?.message}`;
}

const status = async (sim: SimMember) => {
  const call = sim.unary('/etcdserverpb.Maintenance/Status', StatusRequest, {});
  const { storageVersion, downgradeInfo } = await answered(sim, call, StatusResponse);
  return { version: sim.member.cluster.version, storageVersion, downgradeInfo };
};

const at = (version: string, targetVersion = '') => ({
  version,
  storageVersion: version,
  downgradeInfo: { enabled: targetVersion !== '', targetVersion },
});
const UP = at('3.7.0');
const DOWN = at('3.6.0', '3.6.0');

const row = (sim: SimMember, bucket: Bucket, key: string): string | undefined => {
  const value = sim.backend.getSync(bucket, Buffer.from(key));
  return value === undefined ? undefined : utf8Text(value);
};

const BAD_FORMAT = 'InvalidArgument etcdserver: wrong downgrade target version format';
const BAD_TARGET = 'InvalidArgument etcdserver: invalid downgrade target version';
const IN_PROGRESS = 'FailedPrecondition etcdserver: cluster has a downgrade job in progress';

describe('Maintenance.Downgrade', () => {
  it('validate -> the cluster version, or the error of etcd 3.7.1 for an invalid target', async () => {
    const sim = await started();
    for (const target of ['3.6', '3.6.0', '3.6.7', '3.6.0-rc.1', '3.6.1+x', '3.6.0-', '03.06']) {
      assert.equal(await downgrade(sim, VALIDATE, target), '3.7', target);
    }
    for (const target of [
      '',
      '3',
      'v3.6',
      '3.6-rc',
      '3.6.x',
      '3.6.0.0',
      '3.6.0-a..b',
      `${2n ** 64n}.6`,
    ]) {
      assert.equal(await downgradeError(sim, VALIDATE, target), BAD_FORMAT, target);
    }
    for (const target of ['3.5', '3.7', '3.8.0', '2.6', '4.6']) {
      assert.equal(await downgradeError(sim, VALIDATE, target), BAD_TARGET, target);
    }
    assert.deepEqual(await status(sim), UP);
  });

  it('enable lowers the cluster version and saves a snapshot; cancel restores the version', async () => {
    const sim = await started();
    await written(sim, 'a', '1');
    assert.equal(await downgradeError(sim, ENABLE, '3.5'), BAD_TARGET);
    assert.equal(await downgrade(sim, ENABLE, '3.6'), '3.7');
    assert.deepEqual(await status(sim), { ...DOWN, version: '3.7.0', storageVersion: '3.7.0' });
    assert.equal(await downgradeError(sim, ENABLE, '3.6'), IN_PROGRESS);
    await sim.pass(5000);
    assert.deepEqual(await status(sim), DOWN);
    const enabled = '{"target-version":"3.6.0","enabled":true}';
    assert.equal(row(sim, Bucket.cluster, 'clusterVersion'), '3.6.0');
    assert.equal(row(sim, Bucket.cluster, 'downgrade'), enabled);
    assert.equal(row(sim, Bucket.meta, 'storageVersion'), '3.6.0');
    const saved = sim.logLines.filter(({ message }) => message === 'saved snapshot');
    assert.equal(saved.length, 1);
    assert.equal(await downgradeError(sim, VALIDATE, '3.6'), BAD_TARGET);
    assert.equal(await downgrade(sim, CANCEL), '3.6');
    await sim.pass(5000);
    assert.deepEqual(await status(sim), UP);
    const disabled = '{"target-version":"","enabled":false}';
    assert.equal(row(sim, Bucket.cluster, 'downgrade'), disabled);
    assert.equal(row(sim, Bucket.meta, 'storageVersion'), '3.7.0');
  });

  it('a downgrade that reached its target can continue one version lower, down to 3.5', async () => {
    const sim = await started();
    await downgrade(sim, ENABLE, '3.6');
    assert.equal(await downgradeError(sim, ENABLE, '3.5'), BAD_TARGET);
    await sim.pass(5000);
    assert.equal(await downgrade(sim, VALIDATE, '3.5'), '3.6');
    assert.equal(await downgrade(sim, ENABLE, '3.5'), '3.6');
    assert.equal(await downgradeError(sim, ENABLE, '3.5'), IN_PROGRESS);
    await sim.pass(5000);
    assert.deepEqual(await status(sim), at('3.5.0', '3.5.0'));
    assert.equal(row(sim, Bucket.meta, 'storageVersion'), undefined);
    assert.equal(await downgradeError(sim, ENABLE, '3.4'), IN_PROGRESS);
    await downgrade(sim, CANCEL);
    await sim.pass(5000);
    assert.deepEqual(await status(sim), UP);
  });

  it('MEMBERSHIP-I4: a downgrade in progress survives a restart', async () => {
    const sim = await started();
    await downgrade(sim, ENABLE, '3.6');
    await sim.pass(5000);
    await sim.stop();
    await sim.start();
    assert.deepEqual(await status(sim), DOWN);
    await sim.pass(10_000);
    assert.deepEqual(await status(sim), DOWN, 'enabled while the server is newer than the target');
  });

  it('cancel without a downgrade -> succeeds, and proposes nothing', async () => {
    const sim = await started();
    const { raft } = sim.member;
    const last = raft.lastIndex;
    assert.equal(await downgrade(sim, CANCEL, 'anything'), '3.7');
    assert.equal(raft.lastIndex, last);
  });

  it('unknown action -> rejected with "unknown method"', async () => {
    const sim = await started();
    assert.equal(await downgradeError(sim, 3, '3.6'), 'Unknown etcdserver: unknown method');
  });

  it('stopped member -> enable fails, but cancel still reports success', async () => {
    const sim = await started();
    await sim.settled(sim.member.stop());
    const stopped = 'Unavailable etcdserver: server stopped';
    assert.equal(await downgradeError(sim, ENABLE, '3.6'), stopped);
    assert.equal(await downgrade(sim, CANCEL), '3.7');
  });
});
