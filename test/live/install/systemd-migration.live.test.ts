/** The commands of `contrib/systemd/README.md` on a machine whose etcd runs under a real systemd. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { etcdLine } from '../../support/processes.ts';
import { EtcdMachines } from '../../support/systemd/etcd-machines.ts';
import { Operator, operatorSkipReason, UNIT_PAGE } from '../../support/systemd/operator.ts';

describe('a machine that runs etcd', { skip: operatorSkipReason() }, () => {
  it('the unit is installed, and again -> nothing starts, and its settings are kept', async (t) => {
    const machines = await EtcdMachines.boot(t, 1);
    const operator = new Operator(machines);
    const [host = ''] = machines.hosts;
    await operator.fill();

    await operator.installUnit();
    await machines.on(host, 'echo ETCD_CONFIG_FILE=/etc/etcd/etcd.yaml >>/etc/default/etcd-ts');
    await operator.installUnit();
    assert.match(await machines.on(host, 'cat /etc/default/etcd-ts'), /^ETCD_CONFIG_FILE=/);
    await operator.restartEtcd(host);
    await operator.assertServedBy('etcd');
  });

  it('etcd is replaced under its own unit -> its binary and version are kept, and it can return', async (t) => {
    const machines = await EtcdMachines.boot(t, 1);
    const operator = new Operator(machines);
    const section = machines.sections(UNIT_PAGE);
    const [host = ''] = machines.hosts;
    await operator.fill();

    const replace = section('replace-etcd-under-its-existing-unit');
    await machines.on(host, replace);
    await operator.assertServedBy('etcd-ts');
    assert.equal(await operator.clusterVersion(), etcdLine());

    const variables = replace.match(/^(?:old|program)=.*\n/gm) ?? assert.fail();
    await machines.on(host, variables.join('') + section('put-etcd-back'));
    await operator.assertServedBy('etcd');
  });
});
