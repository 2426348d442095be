/** An operator who follows the migration guide on {@link EtcdMachines}. */
import assert from 'node:assert/strict';
import { stepsOf } from '../guide.ts';
import { liveSkipReason } from '../processes.ts';
import type { EtcdMachines } from './etcd-machines.ts';
import { systemdSkipReason } from './systemd-machine.ts';

export const GUIDE = 'docs/guide/migrate.md';
export const UNIT_PAGE = 'contrib/systemd/README.md';

export function operatorSkipReason(): string | false {
  const lacking = liveSkipReason('etcd', 'etcdctl');
  return lacking === false ? systemdSkipReason() : lacking;
}

export class Operator {
  readonly #machines: EtcdMachines;

  constructor(machines: EtcdMachines) {
    this.#machines = machines;
  }

  /** Runs commands on the workstation, with the variables and functions of the guide's first block. */
  sh(script: string): Promise<string> {
    const { commands } = stepsOf(this.#machines.page(GUIDE))[0] ?? assert.fail();
    const count = this.#machines.hosts.length;
    const endpoints = `ETCDCTL_ENDPOINTS=$(cut -d, -f1-${count} <<<$ETCDCTL_ENDPOINTS)`;
    return this.#machines.sh(`${commands}${endpoints}\n${script}`);
  }

  /** Enables authentication, and writes the key that {@link assertServedBy} reads. */
  async fill(): Promise<void> {
    await this.sh(`healthy
      etcdctl user add root:secret
      etcdctl user grant-role root root
      etcdctl auth enable
      etcdctl put greeting hello`);
  }

  /** Runs on each machine the commands to which the guide's first link to the unit's page leads. */
  async installUnit(): Promise<void> {
    const machines = this.#machines;
    const [, anchor = ''] =
      /contrib\/systemd\/README\.md#?([\w-]*)/.exec(machines.page(GUIDE)) ?? assert.fail();
    const commands = machines.sections(UNIT_PAGE)(anchor);
    for (const host of machines.hosts)
      await machines.on(host, `cd /usr/local/bin/etcd-ts.d/contrib/systemd\n${commands}`);
  }

  /** Stops etcd as for maintenance, verifies that nothing is about to take its data, and starts it. */
  async restartEtcd(host: string): Promise<void> {
    const machines = this.#machines;
    await machines.on(host, 'systemctl stop etcd');
    // A unit that retries, or that a reboot would start, is in other states.
    const state = 'systemctl show --value -p ActiveState -p UnitFileState etcd-ts';
    assert.equal(await machines.on(host, state), 'inactive\ndisabled');
    await machines.on(host, 'test ! -e /var/lib/etcd/member/kv; systemctl start etcd');
  }

  /** Verifies that the cluster serves its data, and which program runs on each machine. */
  async assertServedBy(...programs: ('etcd' | 'etcd-ts')[]): Promise<void> {
    assert.equal(await this.sh('healthy >&2; etcdctl get greeting --print-value-only'), 'hello');
    const script = `for pid in $(systemctl show --value -p MainPID etcd etcd-ts); do
      [ $pid = 0 ] || basename $(readlink /proc/$pid/exe)
    done`;
    const found = this.#machines.hosts.map((host) => this.#machines.on(host, script));
    const expected = programs.map((program) => (program === 'etcd' ? 'etcd' : 'node'));
    assert.deepEqual(await Promise.all(found), expected);
  }

  async clusterVersion(): Promise<string | undefined> {
    const tls = '--cacert ca.crt --cert root.crt --key root.key';
    const text = await this.sh(`curl -s --noproxy '*' ${tls} \${ETCDCTL_ENDPOINTS%%,*}/version`);
    return /"etcdcluster":"(\d+\.\d+)/.exec(text)?.[1];
  }
}
