/** Starts the members of every cluster that the benchmark measures. */
import { spawnSync } from 'node:child_process';
import { resolve } from 'node:path';
import { type ClusterOptions, LiveCluster } from '../../test/support/live-cluster.ts';
import {
  freePort,
  type MemberOptions,
  MemberProcess,
  realTool,
} from '../../test/support/processes.ts';
import { BenchError } from '../bench-error.ts';

export interface LaunchOptions
  extends Pick<ClusterOptions, 'links' | 'places' | 'folders'>,
    Pick<MemberOptions, 'flags' | 'servesTls' | 'peerScheme' | 'syncDelayMs'> {
  readonly members: number;
}

/**
 * Resolves when all members serve. `server` is `etcd`, `etcd-ts`, or the directory of another build
 * of etcd-ts. Throws BENCH_OPTIONS if a program is missing. A failed start leaves no process.
 */
export async function launchCluster(server: string, options: LaunchOptions): Promise<LiveCluster> {
  const { members, links, places, folders, ...common } = options;
  const program = programOf(server);
  if ((common.syncDelayMs ?? 0) > 0) requireStrace();
  const peers: { name: string; peerPort: number; advertisedPeerPort: number }[] = [];
  for (let at = 0; at < members; at++) {
    const peerPort = await freePort();
    peers.push({
      name: `m${at}`,
      peerPort,
      advertisedPeerPort: (await links?.relay(peerPort)) ?? peerPort,
    });
  }
  const initialCluster = peers
    .map(({ name, advertisedPeerPort }, at) => {
      const address = places?.[at]?.address ?? '127.0.0.1';
      return `${name}=${common.peerScheme ?? 'http'}://${address}:${advertisedPeerPort}`;
    })
    .join();
  const cluster = new LiveCluster();
  try {
    for (const [at, peer] of peers.entries()) {
      const [place, folder] = [places?.[at], folders?.[at]];
      const where = { ...(place && { place }), ...(folder !== undefined && { folder }) };
      cluster.members.push(
        await MemberProcess.launch({ ...common, ...program, ...peer, ...where, initialCluster }),
      );
    }
    await Promise.all(cluster.members.map((member) => member.untilServing()));
    return cluster;
  } catch (error) {
    await cluster.dispose();
    throw error;
  }
}

/** Throws BENCH_OPTIONS. */
export function requireStrace(): void {
  if (spawnSync('strace', ['-V']).status !== 0)
    throw new BenchError('BENCH_OPTIONS', 'delaying syncs needs strace on the PATH');
}

function programOf(server: string): Pick<MemberOptions, 'kind' | 'command'> {
  if (server === 'etcd' && realTool('etcd') === undefined)
    throw new BenchError('BENCH_OPTIONS', 'no etcd in ETCD_BIN_DIR or on the PATH');
  if (server === 'etcd' || server === 'etcd-ts') return { kind: server };
  return { kind: 'etcd-ts', command: [process.execPath, resolve(server, 'dist/bin/etcd-ts.js')] };
}
