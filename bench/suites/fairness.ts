/**
 * `npm run bench -- fairness`: three teams share three members. Measures the calls of two quiet teams,
 * alone and while the third misbehaves, in alternating turns. Each offence gets new clusters. Its first
 * turn is reported apart: the members then compile the code that the offence needs.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import {
  AuthService,
  KVService,
  MaintenanceService,
  Permission,
  PermissionType,
} from '../../src/pb/index.ts';
import type { Session } from '../../src/server/client/session.ts';
import { type LiveCluster } from '../../test/support/live-cluster.ts';
import { temporaryFolder } from '../../test/support/processes.ts';
import { clientOf, keysOf, OFFENDER, QUIET_TEAMS } from '../fairness/clients.ts';
import { OFFENCES, type Offence, STORED } from '../fairness/offences.ts';
import { chosen, parseSuiteOptions, positive } from '../run/chosen.ts';
import { startCpuMeter } from '../run/cpu-meter.ts';
import { launchCluster } from '../run/launch-cluster.ts';
import { percentile } from '../statistics.ts';

const { Put, Range } = KVService.methods;
const OFFENDER_PROGRAM = fileURLToPath(new URL('../fairness/offender.js', import.meta.url));
const CLIENTS_PER_TEAM = 5;
const QUIET_PAUSE_MS = 20;
/** Of the warm-up, and of an offence's first turn. */
const ONSET_MS = 4000;
const VALUE = new Uint8Array(256);
/** Small, so that the offender can fill it within the run. */
const BACKEND_QUOTA = `--quota-backend-bytes=${128 * 2 ** 20}`;
const TEAMS = [OFFENDER, ...QUIET_TEAMS];
const LIMITS = [
  ...TEAMS.map((name) => ({ name, prefix: `/${name}/`, 'max-bytes': '20MiB' })),
  {
    name: 'each user',
    user: '*',
    'requests-per-second': 300,
    'bytes-per-second': '1MiB',
    'logins-per-second': 10,
    'max-watchers': 1000,
    'max-leases': 1000,
  },
];

const OPTIONS = {
  servers: { type: 'string', default: 'etcd,etcd-ts' },
  offences: { type: 'string', default: Object.keys(OFFENCES).join() },
  rounds: { type: 'string', default: '1' },
  seconds: { type: 'string', default: '30' },
} as const;

interface Method {
  readonly rounds: number;
  /** Each turn starts the offender again, with a burst that uses up its rates. */
  readonly turnMs: number;
}

interface Calls {
  readonly delaysMs: number[];
  failed: number;
  memberCpuUs: number;
}

/** Puts and gets of one key, for one turn. */
async function work(client: Session, number: number, calls: Calls, ms: number): Promise<void> {
  const key = Buffer.from(`/${client.options.user?.name}/${number}`);
  const endMs = performance.now() + ms;
  for (let isPut = true; performance.now() < endMs; isPut = !isPut) {
    await pause(2 * QUIET_PAUSE_MS * Math.random());
    const sinceMs = performance.now();
    const call = isPut ? client.call(Put, { key, value: VALUE }) : client.call(Range, { key });
    await call.catch(() => calls.failed++);
    calls.delaysMs.push(performance.now() - sinceMs);
  }
}

async function onboard(root: Session): Promise<void> {
  const auth = AuthService.methods;
  for (let at = 0; at < STORED.keys; at++)
    await root.call(Put, { key: Buffer.from(`/${OFFENDER}/${at}`), value: STORED.value });
  for (const name of ['root', ...TEAMS]) {
    const perm = Permission.create({ permType: PermissionType.READWRITE, ...keysOf(name) });
    await root.call(auth.UserAdd, { name, password: name });
    await root.call(auth.RoleAdd, { name });
    await root.call(auth.RoleGrantPermission, { name, perm });
    await root.call(auth.UserGrantRole, { user: name, role: name });
  }
  await root.call(auth.AuthEnable, {});
}

async function measure({ endpoints, members }: LiveCluster, offence: Offence, method: Method) {
  const { rounds, turnMs } = method;
  const clients = QUIET_TEAMS.flatMap((team) =>
    Array.from({ length: CLIENTS_PER_TEAM }, () => clientOf(endpoints, team)),
  );
  const none = (): Calls => ({ delaysMs: [], failed: 0, memberCpuUs: 0 });
  const turn = async (calls: Calls, ms = turnMs): Promise<void> => {
    const used = startCpuMeter(members.map(({ pid }) => pid));
    await Promise.all(clients.map((one, at) => work(one, at, calls, ms)));
    for (const us of used().memberUs) calls.memberCpuUs += us;
  };
  const [alone, onset, beside] = [none(), none(), none()];
  await turn(none(), ONSET_MS);
  for (let round = 0; round <= rounds; round++) {
    if (round > 0) await turn(alone);
    // A real one has machines of its own: here it gets the CPU that is left.
    const offender = spawn(
      'nice',
      ['-19', process.execPath, OFFENDER_PROGRAM, endpoints, offence],
      {
        stdio: ['ignore', 'pipe', 'inherit'],
      },
    );
    await once(offender.stdout, 'data');
    await (round === 0 ? turn(onset, ONSET_MS) : turn(beside));
    offender.kill();
    await pause(1000);
  }
  for (const client of clients) client.close();
  const p99 = ({ delaysMs }: Calls): number => percentile(Float64Array.from(delaysMs).sort(), 0.99);
  return {
    'p99 alone, ms': p99(alone).toFixed(1),
    'p99 at onset, ms': p99(onset).toFixed(1),
    'p99 beside, ms': p99(beside).toFixed(1),
    ratio: (p99(beside) / p99(alone)).toFixed(2),
    'CPUs alone, beside': [alone, beside]
      .map(({ memberCpuUs }) => (memberCpuUs / (1000 * rounds * turnMs)).toFixed(2))
      .join(', '),
    'failed calls': alone.failed + onset.failed + beside.failed,
  };
}

async function measureServer(server: string, limitsFile: string, offence: Offence, method: Method) {
  const flags = [BACKEND_QUOTA, ...(server === 'etcd' ? [] : [`--limits-file=${limitsFile}`])];
  const cluster = await launchCluster(server, { members: 3, flags });
  const [before, root] = [clientOf(cluster.endpoints, 'root'), clientOf(cluster.endpoints, 'root')];
  try {
    await onboard(before);
    const figures = await measure(cluster, offence, method);
    const { alarms } = await root.call(MaintenanceService.methods.Alarm, {});
    return { offence, server, ...figures, alarms: alarms.length };
  } finally {
    for (const client of [before, root]) client.close();
    await cluster.dispose();
  }
}

export async function run(args: readonly string[]): Promise<void> {
  const values = parseSuiteOptions(args, OPTIONS);
  const offences = chosen(values.offences, Object.keys(OFFENCES) as Offence[]);
  const method = { rounds: positive(values.rounds), turnMs: 1000 * positive(values.seconds) };
  const folder = temporaryFolder();
  const file = `${folder}/limits.yml`;
  writeFileSync(file, JSON.stringify({ limits: LIMITS }));
  const rows = [];
  try {
    for (const offence of offences)
      for (const server of values.servers.split(','))
        rows.push(await measureServer(server, file, offence, method));
  } finally {
    console.table(rows);
    rmSync(folder, { recursive: true });
  }
}
