/** Periodic auto-compaction with a retention of one second, compared with etcd. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { call, type GrpcClient, grpcClient, KV } from '../../support/clients/grpc-client.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { liveSkipReason, MemberProcess } from '../../support/processes.ts';
import { STABLE_LEADER } from '../../support/stable-leader.ts';
import { until } from '../../support/until.ts';

const FLAGS = ['--auto-compaction-mode=periodic', '--auto-compaction-retention=1s'];
const KEY = Buffer.from('key');

interface Line {
  readonly msg: string;
  readonly [field: string]: unknown;
}

/** What the log says of auto-compaction. */
function compactionLines({ log }: MemberProcess): Line[] {
  return log
    .split('\n')
    .slice(0, -1)
    .filter((text) => text.startsWith('{') && / auto (periodic|revision) /.test(text))
    .map((text) => JSON.parse(text) as Line);
}

const isCompacted = async (client: GrpcClient, revision: number): Promise<boolean> => {
  const request = { key: KEY, revision };
  return call(client, '/etcdserverpb.KV/Range', request).then(
    () => false,
    (error: unknown) => /required revision has been compacted/.test(String(error)),
  );
};

/** The same lines with what differs from run to run left out. */
function shape(lines: readonly Line[]): unknown[] {
  return lines.slice(0, 4).map((line) => {
    const { ts: _ts, caller: _caller, revision: _revision, took: _took, ...rest } = line;
    assert.ok(typeof line['revision'] === 'number' && line['revision'] > 0);
    return { ...rest, fields: Object.keys(line).filter((name) => name !== 'caller') };
  });
}

async function logOf(kind: 'etcd' | 'etcd-ts'): Promise<unknown[]> {
  const member = await MemberProcess.start({ kind, flags: FLAGS });
  const client = grpcClient(member.endpoint);
  try {
    let revision = 0;
    await until('two compactions', async () => {
      revision = await KV.put(client, KEY, Buffer.from('value'));
      return compactionLines(member).length >= 4;
    });
    await until('compacted to the last put', () => isCompacted(client, revision - 1));
    assert.equal(await isCompacted(client, revision), false);
    return shape(compactionLines(member));
  } finally {
    client.close();
    await member.dispose();
  }
}

describe('auto-compaction', { skip: liveSkipReason('etcd') }, () => {
  it('a retention of 1s -> compacts and logs as etcd does', async () => {
    const [ours, etcd] = await Promise.all([logOf('etcd-ts'), logOf('etcd')]);
    assert.deepEqual(ours, etcd);
  });

  it('the leader compacts all three members, also after a leader change', async () => {
    const cluster = await LiveCluster.start(3, { flags: [...FLAGS, STABLE_LEADER] });
    try {
      const leader = await cluster.leader();
      const others = cluster.members.filter((member) => member !== leader);
      const compactsAll = async (members: readonly MemberProcess[], by: MemberProcess) => {
        let revision = 0;
        for (let i = 0; i < 3; i++) {
          revision = await KV.put(cluster.client(by), KEY, Buffer.from('v'));
        }
        for (const member of members) {
          const client = cluster.client(member);
          await until('compacted everywhere', () => isCompacted(client, revision - 1));
        }
        await until('the leader logs the compaction', () => compactionLines(by).length >= 2);
        const followers = members.filter((member) => member !== by);
        assert.deepEqual(followers.flatMap(compactionLines), []);
      };
      await compactsAll(cluster.members, leader);
      await leader.kill();
      await compactsAll(others, await cluster.leader(others));
    } finally {
      await cluster.dispose();
    }
  });
});
