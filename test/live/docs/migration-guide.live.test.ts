// run: long

/** The migration guide from its first line, on three machines whose etcd runs under a real systemd. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { etcdLine } from '../../support/processes.ts';
import { EtcdMachines } from '../../support/systemd/etcd-machines.ts';
import { GUIDE, Operator, operatorSkipReason } from '../../support/systemd/operator.ts';
import { until } from '../../support/until.ts';

describe('the migration guide under systemd', { skip: operatorSkipReason() }, () => {
  it('etcd is stopped between the steps -> it keeps its data until its turn', async (t) => {
    const machines = await EtcdMachines.boot(t, 3);
    const operator = new Operator(machines);
    const section = machines.sections(GUIDE);
    const [a, b, c] = machines.hosts as [string, string, string];
    await operator.fill();

    await operator.installUnit();
    for (const [anchor, stopped, programOfA] of [
      ['migrate-from-etcd-and-roll-back', a, 'etcd'],
      ['1-save-a-snapshot', b, 'etcd'],
      ['2-set-the-trial-period-and-do-a-dry-run', a, 'etcd'],
      ['3-migrate-one-follower', b, 'etcd-ts'],
      ['4-compare-the-hashes', c, 'etcd-ts'],
    ] as const) {
      await operator.sh(section(anchor));
      await operator.restartEtcd(stopped);
      await operator.assertServedBy(programOfA, 'etcd', 'etcd');
    }

    await operator.sh(section('5-migrate-the-rest'));
    await operator.assertServedBy('etcd-ts', 'etcd-ts', 'etcd-ts');
    assert.equal(await operator.clusterVersion(), etcdLine());

    await operator.sh(section('6-end-the-trial'));
    await operator.assertServedBy('etcd-ts', 'etcd-ts', 'etcd-ts');
    await until('cluster version 3.7', async () => (await operator.clusterVersion()) === '3.7');
  });
});
