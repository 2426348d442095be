/**
 * Machines on which etcd runs under a real systemd, with the configuration of `docs/production.md`,
 * and the workstation of their operator. They share this machine's network, so the manual's
 * addresses are moved to the loopback interface, and its ports to free ones.
 */

import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { stepsOf } from '../guide.ts';
import { etcdLine, freePort, realTool, run, temporaryFolder } from '../processes.ts';
import { ROOT } from '../project.ts';
import { SystemdMachine } from './systemd-machine.ts';

const TIMEOUT_MS = 240_000;
const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

const ETCD_UNIT = `
[Service]
Type=notify
User=etcd
StateDirectory=etcd
StateDirectoryMode=0700
ExecStart=/usr/local/bin/etcd --config-file /etc/etcd/etcd.yaml
Restart=on-failure

[Install]
WantedBy=multi-user.target
`;
/** The settings that matter of the unit in Debian's `etcd-server`. */
const DEBIAN_UNIT = ETCD_UNIT.replace(
  /^ExecStart=.*/m,
  `Environment=ETCD_NAME=%H ETCD_DATA_DIR=/var/lib/etcd/default
EnvironmentFile=-/etc/default/etcd
ExecStart=/usr/local/bin/etcd`,
);
const LOG = '[Service]\nStandardError=append:/run/members.log\n';
const SUDO = `#!/bin/sh
if [ "$1" != -u ]; then exec "$@"; fi
user=$2; shift 2
exec setpriv --reuid="$user" --regid="$user" --init-groups "$@"
`;

export class EtcdMachines {
  readonly hosts: readonly string[];
  readonly #ports: ReadonlyMap<string, number>;
  readonly #folder = temporaryFolder();
  readonly #machines = new Map<string, SystemdMachine>();

  private constructor(count: number, ports: ReadonlyMap<string, number>) {
    this.hosts = Array.from({ length: count }, (_, at) => `127.0.1.${at + 1}`);
    this.#ports = ports;
  }

  /** Boots one or three machines, and starts etcd on them. The test's end shuts them down. */
  static async boot(t: TestContext, count: 1 | 3, layout?: 'debian'): Promise<EtcdMachines> {
    const ports = new Map<string, number>();
    for (const port of ['2379', '2380', '2381']) ports.set(port, await freePort());
    const machines = new EtcdMachines(count, ports);
    t.after(() => machines.#dispose());
    // Connections to the loopback interface come from 127.0.0.1, which peers look for in the SANs.
    const names = ['127.0.0.1', ...machines.hosts].map((host) => `IP:${host}`).join();
    await machines.sh(`${ROOT}/contrib/tls/make-certificates . member=${names} root=DNS:root`);
    for (const [at, host] of machines.hosts.entries())
      await machines.#bootOne(host, 'abc'[at], layout);
    return machines;
  }

  /** A file of the checkout, with the addresses, ports and etcd version of these machines. */
  page(path: string): string {
    return readFileSync(join(ROOT, path), 'utf8')
      .replaceAll('10.0.0.', '127.0.1.')
      .replaceAll(/(?<=:)(?:2379|2380|2381)\b/g, (port) => String(this.#ports.get(port)))
      .replaceAll('old=3.5', `old=${etcdLine()}`);
  }

  /** All commands of each section of a page, by the anchor of its heading. */
  sections(path: string): (anchor: string) => string {
    const sections = this.page(path).split(/^#+ (?=[\dA-Z])/m);
    return (anchor) => {
      const text = sections.find((section) => anchorOf(section) === anchor);
      const steps = stepsOf(text ?? assert.fail(`${path} has no #${anchor}`));
      return steps.map(({ commands }) => commands).join('');
    };
  }

  /** Runs commands on the workstation, where `ssh` enters a machine. All must succeed. */
  async sh(script: string): Promise<string> {
    const cases = [...this.#machines].map(
      ([host, { entry }]) =>
        `${host}) nsenter ${entry.join(' ')} env -i PATH=${PATH} bash -c "\${*:2}" ;;`,
    );
    const ssh = `ssh() { case $1 in ${cases.join('\n')} *) return 255 ;; esac; }`;
    const session = ['set -eo pipefail', `cd ${this.#folder}`, ssh, script].join('\n');
    const env = {
      PATH: `${dirname(realTool('etcdctl') ?? assert.fail())}:${process.env['PATH']}`,
      ETCDCTL_DIAL_TIMEOUT: '20s',
      ETCDCTL_COMMAND_TIMEOUT: '20s',
    };
    const ran = await run('bash', ['-c', session], { env, timeoutMs: TIMEOUT_MS });
    if (ran.code === 0) return ran.stdout.trim();
    let logs = '';
    for (const [host, machine] of this.#machines)
      logs += `${host}:\n${(await machine.run('tail', '-n', '8', '/run/members.log')).stdout}`;
    return assert.fail(`${script}\n${ran.stdout}${ran.stderr}${logs}`);
  }

  /** Runs commands as root on a machine. All must succeed. */
  on(host: string, script: string): Promise<string> {
    return this.sh(`ssh ${host} bash -e <<'ON_MACHINE'\n${script}\nON_MACHINE`);
  }

  async #bootOne(host: string, name = '', layout?: 'debian'): Promise<void> {
    const [, production = ''] =
      /^```yaml\n(.*?)^```/ms.exec(this.page('docs/production.md')) ?? assert.fail();
    const initial = this.hosts.map(
      (each, at) => `${'abc'[at]}=https://${each}:${this.#ports.get('2380')}`,
    );
    const configuration = production
      .replace('name: a', `name: ${name}`)
      .replaceAll(/(?<=-urls: \w+:\/\/)[\d.]+/g, host)
      .replace(/(?<=^initial-cluster: ).*/m, initial.join())
      .replace('state: existing', 'state: new')
      // The machines share no directory.
      .replace(/^backup-url:.*/m, '')
      // etcd has no audit log, and neither has the configuration that is migrated.
      .replaceAll(/^(?:audit-log|log-rotation).*/gm, '');
    const pki = ['ca.crt', 'member.crt', 'member.key'].map(
      (file) => [`etc/etcd/pki/${file}`, { copy: join(this.#folder, file) }] as const,
    );
    const machine = await SystemdMachine.boot({
      ...Object.fromEntries(pki),
      'etc/etcd/etcd.yaml': configuration,
      'etc/etcd/root-password': 'secret',
      'etc/systemd/system/etcd.service': layout === 'debian' ? DEBIAN_UNIT : ETCD_UNIT,
      ...(layout === 'debian' && { 'etc/default/etcd': variablesOf(configuration) }),
      'etc/systemd/system/service.d/log.conf': LOG,
      'usr/local/bin/etcd': { copy: realTool('etcd') ?? assert.fail() },
      'usr/local/bin/etcdutl-ts': { link: 'etcd-ts.d/dist/bin/etcdutl-ts.js' },
      'usr/local/bin/sudo': SUDO,
    });
    this.#machines.set(host, machine);
    await this.on(
      host,
      `chmod 755 /usr/local/bin/sudo
       chown -R etcd /etc/etcd/pki
       systemctl enable --now --no-block etcd`,
    );
  }

  async #dispose(): Promise<void> {
    await Promise.all([...this.#machines.values()].map((machine) => machine.dispose()));
    rmSync(this.#folder, { recursive: true });
  }
}

/** The name, the URLs and the client TLS of a configuration file, with plain HTTP between peers. */
function variablesOf(configuration: string): string {
  const lines = configuration.matchAll(/^(name|initial-cluster|[\w-]+-urls): (\S+)/gm);
  return [...lines]
    .filter(([, key = '']) => !key.includes('console'))
    .map(([, key = '', value = '']) => {
      const plain = key.includes('client') ? value : value.replaceAll('https', 'http');
      return `ETCD_${key.toUpperCase().replaceAll('-', '_')}="${plain}"`;
    })
    .concat(
      'ETCD_CERT_FILE=/etc/etcd/pki/member.crt',
      'ETCD_KEY_FILE=/etc/etcd/pki/member.key',
      'ETCD_TRUSTED_CA_FILE=/etc/etcd/pki/ca.crt',
      'ETCD_CLIENT_CERT_AUTH=true',
    )
    .join('\n');
}

function anchorOf(section: string): string {
  const [heading = ''] = section.split('\n');
  return heading
    .toLowerCase()
    .replaceAll(' ', '-')
    .replaceAll(/[^\w-]/g, '');
}
