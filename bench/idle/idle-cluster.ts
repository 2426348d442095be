/** The CPU time of three members without clients. */
import { setTimeout as pause } from 'node:timers/promises';
import { LiveCluster } from '../../test/support/live-cluster.ts';
import { freePort, MemberProcess } from '../../test/support/processes.ts';
import { Authority } from '../../test/support/tls/certificates.ts';
import { TlsFiles } from '../../test/support/tls/tls-files.ts';
import { BenchError } from '../bench-error.ts';
import { withControl } from '../load/control-client.ts';
import { leaderFirst } from '../run/members.ts';
import { threadRunNs } from '../run/process-metrics.ts';
import { parseEndpoint, type Server, versionOf } from '../run/servers.ts';

export interface IdleOptions {
  readonly warmUpMs: number;
  readonly windowMs: number;
}

/** Starts three members with default flags. With `hasPeerTls`, they use mutual TLS between them. */
export async function startIdleCluster(
  kind: 'etcd' | 'etcd-ts',
  hasPeerTls: boolean,
): Promise<Server> {
  const files = hasPeerTls ? new TlsFiles() : undefined;
  const flags = files === undefined ? [] : await writePeerCertificate(files);
  const peerScheme = hasPeerTls ? 'https' : 'http';
  const ports = [await freePort(), await freePort(), await freePort()];
  const initialCluster = ports.map((port, at) => `m${at}=${peerScheme}://127.0.0.1:${port}`).join();
  const cluster = new LiveCluster();
  const { members } = cluster;
  const dispose = (): Promise<void> => cluster.dispose().finally(() => files?.remove());
  const started = await Promise.allSettled(
    ports.map(async (peerPort, at) =>
      members.push(
        await MemberProcess.start({
          kind,
          name: `m${at}`,
          peerPort,
          peerScheme,
          initialCluster,
          flags,
        }),
      ),
    ),
  );
  const failure = started.find((result) => result.status === 'rejected');
  if (failure !== undefined) {
    await dispose();
    throw failure.reason;
  }
  const endpoints = members.map(({ endpoint }) => parseEndpoint(endpoint));
  const [version] = await Promise.all(endpoints.map(versionOf));
  return {
    name: `3 x ${kind}`,
    endpoints,
    version,
    pids: members.map(({ pid }) => pid),
    cluster,
    log: () => '',
    dispose,
  };
}

async function writePeerCertificate(files: TlsFiles): Promise<string[]> {
  const authority = await Authority.make('etcd-ts-bench');
  files.write(files.caFile, authority.certificate);
  files.writePair(
    await authority.sign({ commonName: 'peer', ips: ['127.0.0.1'], usages: ['server', 'client'] }),
  );
  return [
    `--peer-cert-file=${files.certFile}`,
    `--peer-key-file=${files.keyFile}`,
    `--peer-trusted-ca-file=${files.caFile}`,
    '--peer-client-cert-auth',
  ];
}

/** Percent of one CPU, by row title. Kills a follower. Throws BENCH_LEADER if the leader changes. */
export async function measureIdle(
  { cluster }: Server,
  { warmUpMs, windowMs }: IdleOptions,
): Promise<Map<string, number>> {
  const all = cluster?.members ?? [];
  const members = [...leaderFirst(all, await findLeader(all))];
  const results = new Map<string, number>();
  for (const state of ['all up', 'one down']) {
    if (state === 'one down') await members.pop()?.kill();
    await pause(warmUpMs);
    const [leader = 0, ...followers] = await Promise.all(
      members.map(({ pid }) => measurePercent(pid, windowMs)),
    );
    if ((await findLeader(members)) !== 0)
      throw new BenchError('BENCH_LEADER', 'the leader of an idle cluster changed');
    const followersTotal = followers.reduce((sum, percent) => sum + percent);
    results.set(`${state}: total`, leader + followersTotal);
    results.set(`${state}: leader`, leader);
    results.set(`${state}: per follower`, followersTotal / followers.length);
  }
  return results;
}

function findLeader(members: readonly MemberProcess[]): Promise<number> {
  const endpoints = members.map(({ endpoint }) => parseEndpoint(endpoint));
  return withControl(endpoints, (control) => control.leader());
}

async function measurePercent(pid: number, windowMs: number): Promise<number> {
  const before = threadRunNs(pid);
  const startMs = performance.now();
  await pause(windowMs);
  let usedNs = 0;
  for (const [thread, ns] of threadRunNs(pid)) usedNs += ns - (before.get(thread) ?? 0);
  return (100 * (usedNs / 1e6)) / (performance.now() - startMs);
}
