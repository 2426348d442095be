/** Clusters that old releases of etcd have run. Their members keep their ports and directories. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { skipWithout } from './prerequisites.ts';
import {
  ETCDCTL_TIMEOUTS,
  freePort,
  MemberProcess,
  ownCommand,
  run,
  temporaryFolder,
} from './processes.ts';
import { until } from './until.ts';

const { OLD_34, OLD_34_CTL, OLD_3516, OLD_35, OLD_35_CTL } = process.env;
const PROGRAMS = {
  '3.4': [OLD_34 ?? ''],
  '3.5.16': [OLD_3516 ?? ''],
  '3.5': [OLD_35 ?? ''],
  'etcd-ts': ownCommand('etcd-ts'),
};
export type Program = keyof typeof PROGRAMS;

export const oldEtcdsSkipReason = (): string | false =>
  [OLD_34, OLD_34_CTL, OLD_3516, OLD_35, OLD_35_CTL].every(Boolean)
    ? false
    : skipWithout('old-etcds', 'needs old releases of etcd; see CONTRIBUTING.md');

export class Host {
  readonly folder = temporaryFolder();
  process: MemberProcess | undefined;
  readonly name: string;
  readonly clientPort: number;
  readonly peerPort: number;

  constructor(name: string, clientPort: number, peerPort: number) {
    this.name = name;
    this.clientPort = clientPort;
    this.peerPort = peerPort;
  }

  get peerUrl(): string {
    return `http://127.0.0.1:${this.peerPort}`;
  }

  get running(): MemberProcess {
    assert.ok(this.process !== undefined);
    return this.process;
  }

  /** Stops the member, if it runs, and starts `program` on its data. */
  async launch(
    program: Program,
    hosts: readonly Host[],
    ...flags: string[]
  ): Promise<MemberProcess> {
    await this.process?.stop();
    const { name, folder, clientPort, peerPort } = this;
    this.process = await MemberProcess.launch({
      name,
      folder,
      clientPort,
      peerPort,
      kind: program === 'etcd-ts' ? 'etcd-ts' : 'etcd',
      command: PROGRAMS[program],
      initialCluster: initialCluster(hosts),
      flags: ['--strict-reconfig-check=false', '--bcrypt-cost=4', ...flags],
    });
    return this.process;
  }

  /** Resolves to the exit code and the output. */
  async tryCtl(...words: string[]): Promise<{ code: number; output: string }> {
    const endpoint = `--endpoints=127.0.0.1:${this.clientPort}`;
    const { code, stdout, stderr } = await run(OLD_35_CTL ?? '', [
      endpoint,
      ...ETCDCTL_TIMEOUTS,
      ...words,
    ]);
    return { code, output: code === 0 ? stdout : stderr };
  }

  async ctl(...words: string[]): Promise<string> {
    const { code, output } = await this.tryCtl(...words);
    assert.equal(code, 0, `${words.join(' ')}: ${output}`);
    return output;
  }

  /** The member list as this member has it, which needs no login. */
  async members(): Promise<
    { id: string; name?: string; peerURLs: string[]; clientURLs?: string[] }[]
  > {
    const text = await (await fetch(`${this.peerUrl}/members`)).text();
    return JSON.parse(text.replace(/"id":(\d+)/g, (_, id) => `"id":"${BigInt(id).toString(16)}"`));
  }

  async idOf({ peerUrl }: Host): Promise<string> {
    return (await this.members()).find(({ peerURLs }) => peerURLs.includes(peerUrl))?.id ?? '';
  }

  /** Replaces the data with a snapshot's, as etcdctl 3.4 does it. */
  async restore(snapshot: string, hosts: readonly Host[]): Promise<void> {
    const data = join(this.folder, 'data');
    rmSync(data, { recursive: true, force: true });
    const { code, stderr } = await run(OLD_34_CTL ?? '', [
      'snapshot',
      'restore',
      snapshot,
      `--name=${this.name}`,
      `--data-dir=${data}`,
      `--initial-cluster=${initialCluster(hosts)}`,
      `--initial-advertise-peer-urls=${this.peerUrl}`,
    ]);
    assert.equal(code, 0, stderr);
  }
}

const initialCluster = (hosts: readonly Host[]): string =>
  hosts.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join();

export async function newHost(t: TestContext, name: string): Promise<Host> {
  const host = new Host(name, await freePort(), await freePort());
  t.after(async () => {
    await host.process?.kill();
    rmSync(host.folder, { recursive: true, force: true });
  });
  return host;
}

/** Runs `program` on all of `hosts`, and waits for the cluster version that it brings. */
export async function launchAll(program: Program, hosts: readonly Host[], ...flags: string[]) {
  for (const { process } of hosts) await process?.kill();
  const members = await Promise.all(hosts.map((host) => host.launch(program, hosts, ...flags)));
  for (const member of members) await member.untilServing();
  const version = `"etcdcluster":"${program === '3.4' ? '3.4' : '3.5'}.0"`;
  for (const { peerUrl } of hosts)
    await until(version, async () =>
      (await (await fetch(`${peerUrl}/version`)).text()).includes(version),
    );
}
