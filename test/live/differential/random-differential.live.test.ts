// run: with threads

/**
 * Runs one random script on etcd and etcd-ts, and compares responses and state across compactions,
 * kill -9 and restarts. `SEED=` replays one script, and `SEEDS=` sets how many run.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { grpcClient } from '../../support/clients/grpc-client.ts';
import { freePort, liveSkipReason, MemberProcess } from '../../support/processes.ts';
import { type OracleLine, oracleLine, unknownDifferences } from './grpc-differences.ts';
import { call, type GrpcStep } from './grpc-script.ts';
import { RandomScript } from './random-script.ts';
import { GrpcScriptRun, type StepResult } from './run-grpc-script.ts';

const skip = liveSkipReason('etcd');
const STEPS = Number(process.env['STEPS'] ?? 1000);
const FIRST_SEED = 20261120;

const seeds =
  process.env['SEED'] === undefined
    ? Array.from({ length: Number(process.env['SEEDS'] ?? 3) }, (_, at) => FIRST_SEED + at)
    : [Number(process.env['SEED'])];

/** What is done in each life of the member; between two it is killed. */
function lives(seed: number, line: OracleLine): GrpcStep[][] {
  const script = new RandomScript(seed, line === '3.7');
  const compaction = call('KV/Compact', (now) => ({ revision: now - 50, physical: true }));
  return [
    [...script.steps(STEPS), ...script.dump(), compaction, ...script.dump()],
    [...script.dump(), ...script.steps(Math.ceil(STEPS / 5)), ...script.dump()],
    script.dump(),
  ];
}

interface Outcome {
  readonly results: StepResult[];
  /** Of each life; see `GrpcScriptRun`. */
  readonly settledCounts: number[][];
}

async function resultsOf(
  member: MemberProcess,
  script: readonly GrpcStep[][],
  is35: boolean,
  etcd?: Outcome,
): Promise<Outcome> {
  const outcome: Outcome = { results: [], settledCounts: [] };
  for (const [life, steps] of script.entries()) {
    if (life > 0) {
      await member.kill();
      await member.restart();
    }
    const client = grpcClient(member.endpoint);
    try {
      const expectedCounts = etcd?.settledCounts[life] ?? [];
      const run = new GrpcScriptRun(client, { is35, expectedCounts });
      outcome.results.push(...(await run.all(steps)));
      outcome.settledCounts.push(run.settledCounts);
    } finally {
      client.close();
    }
  }
  return outcome;
}

async function bothResults(
  seed: number,
  line: OracleLine,
): Promise<{ etcd: StepResult[]; ours: StepResult[] }> {
  // The same ports for both, so that member and cluster ids are the same.
  const ports = { clientPort: await freePort(), peerPort: await freePort() };
  const run = async (kind: 'etcd' | 'etcd-ts', etcd?: Outcome): Promise<Outcome> => {
    const member = await MemberProcess.start({ kind, ...ports });
    try {
      return await resultsOf(member, lives(seed, line), kind === 'etcd' && line === '3.5', etcd);
    } finally {
      await member.dispose();
    }
  };
  const etcd = await run('etcd');
  return { etcd: etcd.results, ours: (await run('etcd-ts', etcd)).results };
}

// The calls of one seed are sequential, and mostly wait for the disk.
describe('random calls to etcd and etcd-ts', { skip, concurrency: 3 }, () => {
  for (const seed of seeds) {
    it(`SEED=${seed}: same responses, same state`, { timeout: 240_000 }, async (t) => {
      const line = await oracleLine();
      const { etcd, ours } = await bothResults(seed, line);
      // The first few say what is wrong; what follows them mostly follows from them.
      assert.deepEqual(unknownDifferences(line, etcd, ours).slice(0, 5), []);
      t.diagnostic(`${etcd.length} steps against etcd ${line}`);
    });
  }
});
