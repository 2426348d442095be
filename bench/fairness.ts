/** `npm run bench:fairness`: the delays of ten quiet clients, alone and beside ten noisy ones, without limits and with. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { KVService } from '../src/pb/index.ts';
import { Session } from '../src/server/client/session.ts';
import { temporaryFolder } from '../test/support/processes.ts';
import { launchCluster } from './run/launch-cluster.ts';
import { percentile } from './statistics.ts';

const { Put, Range } = KVService.methods;
const CLIENTS = 10;
/** Requests that a noisy client has under way; it asks again at once, whatever the answer. */
const IN_FLIGHT = 10;
const QUIET_PAUSE_MS = 20;
const PHASE_MS = 6000;
const ROUNDS = 3;
const LIMITS = 'limits: [{prefix: /noisy/, requests-per-second: 100, range-keys-per-second: 5000}]';
const value = new Uint8Array(256);

function clientsOf(endpoints: string): Session[] {
  const options = {
    endpoints: endpoints.split(','),
    user: undefined,
    dialTimeoutMs: 5000,
    timeoutMs: 30_000,
  };
  return Array.from({ length: CLIENTS }, () => new Session(options));
}

/** Puts, and lists of a thousand keys. */
async function makeNoise(client: Session): Promise<never> {
  for (;;) {
    await client.call(Put, { key: Buffer.from('/noisy/1'), value }).catch(() => undefined);
    await client
      .call(Range, { key: Buffer.from('/noisy/'), rangeEnd: Buffer.from('/noisy0') })
      .catch(() => undefined);
  }
}

/** Puts and reads of one key; resolves to their delays. */
async function work(client: Session, number: number): Promise<number[]> {
  const key = Buffer.from(`/quiet/${number}`);
  const delays: number[] = [];
  for (const endMs = performance.now() + PHASE_MS; performance.now() < endMs; ) {
    await pause(2 * QUIET_PAUSE_MS * Math.random());
    const sinceMs = performance.now();
    await (delays.length % 2 === 0
      ? client.call(Put, { key, value })
      : client.call(Range, { key }));
    delays.push(performance.now() - sinceMs);
  }
  return delays;
}

async function compare(endpoints: string, file: string): Promise<void> {
  const clients = clientsOf(endpoints);
  const fill = async (client: Session): Promise<void> => {
    for (let at = 0; at < 1000; at++)
      await client.call(Put, { key: Buffer.from(`/noisy/${at}`), value });
  };
  const delays = { alone: [] as number[], 'no limits': [] as number[], limits: [] as number[] };
  const measure = async (phase: keyof typeof delays): Promise<void> => {
    writeFileSync(file, phase === 'no limits' ? 'limits: []' : LIMITS);
    await pause(3000);
    delays[phase].push(...(await Promise.all(clients.map(work))).flat());
  };
  await Promise.all(clients.map(fill));
  await Promise.all(clients.map(work));
  for (let round = 0; round < ROUNDS; round++) {
    // Real ones have machines of their own: here they get the CPU that is left.
    const noise = spawn('nice', ['-19', ...process.argv.slice(0, 2), endpoints], {
      stdio: 'inherit',
    });
    await once(noise, 'spawn');
    await measure('no limits');
    await measure('limits');
    noise.kill();
    await measure('alone');
  }
  const at = (all: number[], share: number): number =>
    percentile(Float64Array.from(all).sort(), share);
  for (const [phase, all] of Object.entries(delays)) {
    const ratio = (at(all, 0.99) / at(delays.alone, 0.99)).toFixed(2);
    console.log(
      `${phase.padEnd(10)} p50 ${at(all, 0.5).toFixed(1)} ms, p99 ${at(all, 0.99).toFixed(1)} ms: ${ratio}`,
    );
  }
  for (const client of clients) client.close();
}

const [noisyTo] = process.argv.slice(2);
if (noisyTo === undefined) {
  const folder = temporaryFolder();
  const file = `${folder}/limits.yml`;
  writeFileSync(file, 'limits: []');
  const cluster = await launchCluster('etcd-ts', {
    members: 3,
    flags: [`--limits-file=${file}`],
  });
  try {
    await compare(cluster.endpoints, file);
  } finally {
    await cluster.dispose();
    rmSync(folder, { recursive: true });
  }
} else {
  for (const client of clientsOf(noisyTo))
    for (let at = 0; at < IN_FLIGHT; at++) void makeNoise(client);
}
