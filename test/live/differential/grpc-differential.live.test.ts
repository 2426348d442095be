// run: with and without threads

/** Raw gRPC calls get the same bytes, status codes and messages from etcd-ts as from etcd. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { grpcClient } from '../../support/clients/grpc-client.ts';
import { untilVersionIsSet } from '../../support/cluster-version.ts';
import { freePort, liveSkipReason, MemberProcess } from '../../support/processes.ts';
import { LEASE_SCRIPT } from './grpc-calls/lease.ts';
import { MALFORMED_SCRIPT } from './grpc-calls/malformed.ts';
import { MEMBER_SCRIPT } from './grpc-calls/member.ts';
import { RANGE_SCRIPT } from './grpc-calls/range.ts';
import { TXN_SCRIPT } from './grpc-calls/txn.ts';
import { WATCH_SCRIPT } from './grpc-calls/watch.ts';
import { WRITE_SCRIPT } from './grpc-calls/write.ts';
import {
  type OracleLine,
  oracleLine,
  unknownDifferences,
  unseenDifferences,
} from './grpc-differences.ts';
import type { GrpcStep } from './grpc-script.ts';
import { GrpcScriptRun, type StepResult } from './run-grpc-script.ts';

const skip = liveSkipReason('etcd');

const SCRIPTS: Readonly<Record<string, readonly GrpcStep[]>> = {
  watch: WATCH_SCRIPT,
  range: RANGE_SCRIPT,
  write: WRITE_SCRIPT,
  txn: TXN_SCRIPT,
  lease: LEASE_SCRIPT,
  member: MEMBER_SCRIPT,
  malformed: MALFORMED_SCRIPT,
};

interface Runs {
  readonly etcd: StepResult[];
  readonly ours: StepResult[];
}

async function bothRuns(script: readonly GrpcStep[], line: OracleLine): Promise<Runs> {
  // The same ports for both, so that member and cluster ids are the same.
  const ports = { clientPort: await freePort(), peerPort: await freePort() };
  let expectedCounts: readonly number[] = [];
  const run = async (kind: 'etcd' | 'etcd-ts'): Promise<StepResult[]> => {
    const member = await MemberProcess.start({ kind, ...ports });
    const client = grpcClient(member.endpoint);
    const is35 = kind === 'etcd' && line === '3.5';
    try {
      await untilVersionIsSet(member);
      const scriptRun = new GrpcScriptRun(client, { is35, expectedCounts });
      expectedCounts = scriptRun.settledCounts;
      return await scriptRun.all(script);
    } finally {
      client.close();
      await member.dispose();
    }
  };
  return { etcd: await run('etcd'), ours: await run('etcd-ts') };
}

describe('raw gRPC calls to etcd and etcd-ts', { skip }, () => {
  const runs: Runs[] = [];

  // The watch script mostly waits, so the others run alongside it.
  describe('scripts', { concurrency: 2 }, () => {
    for (const [name, script] of Object.entries(SCRIPTS)) {
      it(`${name}: same bytes, codes and texts`, async (t) => {
        const line = await oracleLine();
        const both = await bothRuns(script, line);
        runs.push(both);
        assert.deepEqual(unknownDifferences(line, both.etcd, both.ours), []);
        t.diagnostic(`${script.length} steps against etcd ${line}`);
      });
    }
  });

  it('every listed difference from etcd still occurs', async () => {
    assert.equal(runs.length, Object.keys(SCRIPTS).length, 'all scripts ran');
    assert.deepEqual(unseenDifferences(await oracleLine(), runs), []);
  });
});
