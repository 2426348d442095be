/** `npm run bench -- fairness`: the delays of ten quiet clients, alone and beside ten noisy ones, without limits and with. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { KVService } from '../../src/pb/index.ts';
import type { Session } from '../../src/server/client/session.ts';
import { temporaryFolder } from '../../test/support/processes.ts';
import { clientsOf, VALUE } from '../fairness/clients.ts';
import { parseSuiteOptions } from '../run/chosen.ts';
import { launchCluster } from '../run/launch-cluster.ts';
import { percentile } from '../statistics.ts';

const { Put, Range } = KVService.methods;
const NOISY_CLIENTS = fileURLToPath(new URL('../fairness/noisy-clients.js', import.meta.url));
const QUIET_PAUSE_MS = 20;
const PHASE_MS = 6000;
const ROUNDS = 3;
const LIMITS = 'limits: [{prefix: /noisy/, requests-per-second: 100, range-keys-per-second: 5000}]';

/** Puts and reads of one key; resolves to their delays. */
async function work(client: Session, number: number): Promise<number[]> {
  const key = Buffer.from(`/quiet/${number}`);
  const delays: number[] = [];
  for (const endMs = performance.now() + PHASE_MS; performance.now() < endMs;) {
    await pause(2 * QUIET_PAUSE_MS * Math.random());
    const sinceMs = performance.now();
    await (delays.length % 2 === 0
      ? client.call(Put, { key, value: VALUE })
      : client.call(Range, { key }));
    delays.push(performance.now() - sinceMs);
  }
  return delays;
}

async function compare(endpoints: string, file: string): Promise<void> {
  const clients = clientsOf(endpoints);
  const fill = async (client: Session): Promise<void> => {
    for (let at = 0; at < 1000; at++)
      await client.call(Put, { key: Buffer.from(`/noisy/${at}`), value: VALUE });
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
    const noise = spawn('nice', ['-19', process.execPath, NOISY_CLIENTS, endpoints], {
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

export async function run(args: readonly string[]): Promise<void> {
  parseSuiteOptions(args, {});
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
}
