/** `npm run bench -- bulk`: the CPU time of the calls that can move a whole database. One member of each server runs, and they take turns. */

import { setTimeout as pause } from 'node:timers/promises';
import { Session } from '../../src/server/client/session.ts';
import type { MemberProcess } from '../../test/support/processes.ts';
import { TlsFiles } from '../../test/support/tls/tls-files.ts';
import { BULK_CALLS, type BulkCall, Database } from '../bulk/calls.ts';
import { type Target, TRANSPORTS } from '../bulk/transports.ts';
import { chosen, parseSuiteOptions, positive } from '../run/chosen.ts';
import { startProcessMeter } from '../run/cpu-meter.ts';
import { launchCluster } from '../run/launch-cluster.ts';
import { writeCertificates } from '../small-cluster/cluster.ts';
import { shuffled } from '../small-cluster/scenarios.ts';
import { summarize } from '../statistics.ts';

/** A turn includes this time, in which the server collects its garbage. */
const SETTLE_MS = 200;

const OPTIONS = {
  servers: { type: 'string', default: 'etcd,etcd-ts' },
  calls: { type: 'string', default: Object.keys(BULK_CALLS).join() },
  interfaces: { type: 'string', default: Object.keys(TRANSPORTS).join() },
  keys: { type: 'string', default: '100000' },
  turns: { type: 'string', default: '3' },
  tls: { type: 'boolean', default: false },
} as const;

interface Server {
  readonly name: string;
  readonly pid: number;
  readonly target: Target;
  readonly database: Database;
}

async function measure(
  servers: readonly Server[],
  { run: call, prepare }: BulkCall,
  { via, turns }: { via: keyof typeof TRANSPORTS; turns: number },
): Promise<Record<string, string>> {
  const samples = new Map(servers.map((server) => [server, [] as number[]]));
  for (let turn = 0; turn < turns; turn++)
    for (const server of shuffled(servers)) {
      const { database, pid, target } = server;
      await prepare?.(database).then(() => pause(5 * SETTLE_MS));
      const usedMs = startProcessMeter(pid);
      await call(TRANSPORTS[via](target), database);
      await pause(SETTLE_MS);
      samples.get(server)?.push(usedMs());
    }
  const medians = [...samples.values()].map((ms) => summarize(ms).median);
  const cell = (ms: number): string =>
    `${ms.toFixed(0)} ms, ${(ms / (medians[0] ?? 1)).toFixed(2)}`;
  return Object.fromEntries(servers.map(({ name }, at) => [name, cell(medians[at] ?? 0)]));
}

export async function run(args: readonly string[]): Promise<void> {
  const values = parseSuiteOptions(args, OPTIONS);
  const calls = chosen(values.calls, Object.keys(BULK_CALLS) as (keyof typeof BULK_CALLS)[]);
  const vias = chosen(values.interfaces, Object.keys(TRANSPORTS) as (keyof typeof TRANSPORTS)[]);
  await using stack = new AsyncDisposableStack();
  const tls = values.tls ? await writeCertificates(new TlsFiles()) : undefined;
  const servers: Server[] = [];
  for (const name of values.servers.split(',')) {
    const [program = '', ...flags] = name.split(' ');
    flags.push(`--quota-backend-bytes=${2 ** 33}`, ...(tls?.flags ?? []));
    const peerScheme = tls ? 'https' : 'http';
    const options = { members: 1, flags, servesTls: values.tls, peerScheme } as const;
    const cluster = stack.adopt(await launchCluster(program, options), (one) => one.dispose());
    const [{ endpoint, secureEndpoint, pid }] = cluster.members as [MemberProcess];
    const client = new Session({
      endpoints: [endpoint],
      user: undefined,
      dialTimeoutMs: 5000,
      timeoutMs: 120_000,
    });
    stack.defer(() => client.close());
    const database = new Database(client, positive(values.keys));
    await database.fill();
    const url = tls ? `https://${secureEndpoint}` : `http://${endpoint}`;
    const target = { url, tls: tls && { ca: tls.client.ca, ...tls.client.identity } };
    servers.push({ name, pid, target, database });
  }
  const rows: Record<string, Record<string, string>> = {};
  stack.defer(() => console.table(rows));
  for (const name of calls) {
    const call: BulkCall = BULK_CALLS[name];
    for (const via of vias.filter((one) => one === 'gRPC' || call.isGrpcOnly !== true))
      rows[`${name}, ${via}`] = await measure(servers, call, {
        via,
        turns: positive(values.turns),
      });
  }
}
