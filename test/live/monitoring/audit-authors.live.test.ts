// run: with and without threads
/** The audit log has the author of every write whose call has failed, and shows how each run ended. */
import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { call, grpcClient } from '../../support/clients/grpc-client.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { liveSkipReason, type MemberProcess, temporaryFolder } from '../../support/processes.ts';
import { until } from '../../support/until.ts';

const [PUT, DELETE, TXN, RANGE] = ['Put', 'DeleteRange', 'Txn', 'Range'].map(
  (name) => `/etcdserverpb.KV/${name}`,
) as [string, string, string, string];

/** Two members, so that nothing commits while one is frozen. */
async function start(t: TestContext) {
  const logs = temporaryFolder();
  const cluster = await LiveCluster.start(2, {
    kind: ['etcd-ts', 'etcd-ts'],
    memberFlags: [0, 1].map((at) => [`--audit-log-path=${join(logs, `${at}`)}`]),
  });
  t.after(() => cluster.dispose().then(() => rmSync(logs, { recursive: true })));
  const member = await cluster.leader();
  const at = cluster.members.indexOf(member);
  const connect = () => {
    const client = grpcClient(member.endpoint);
    t.after(() => client.close());
    return client;
  };
  const lines = () =>
    readFileSync(join(logs, `${at}`), 'utf8')
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line));
  return { member, other: cluster.members[1 - at] as MemberProcess, connect, lines };
}

describe('authors in the audit log', { skip: liveSkipReason() }, () => {
  it('RECORDS-I6: writes commit after the member has timed them out -> each has one late line', async (t) => {
    const { other, connect, lines } = await start(t);
    const client = connect();
    await call(client, PUT, { key: 'gone' });
    other.signal('SIGSTOP');
    const calls = [
      call(client, PUT, { key: 'put' }),
      call(client, DELETE, { key: 'gone' }),
      call(client, TXN, { success: [{ requestTxn: { success: [{ requestPut: { key: 't' } }] } }] }),
      call(client, DELETE, { key: 'absent' }),
    ];
    await Promise.all(calls.map((one) => assert.rejects(one, /timed out/)));
    other.signal('SIGCONT');
    // Only this member has the entries, so only it can be elected.
    const late = () => lines().filter(({ event }) => event === 'late');
    await until('the writes are logged', () => late().length >= calls.length);
    const { remote } = lines().find((line) => line.call === PUT);
    assert.deepEqual(
      late().map((line) => [line.call, line.revision, line.changed, line.remote]),
      [
        [PUT, 3, true, remote],
        [DELETE, 4, true, remote],
        [TXN, 5, true, remote],
        [DELETE, 5, undefined, remote],
      ],
    );
  });

  it('RECORDS-I6: clients give up at any moment -> each revision has one line', async (t) => {
    const { member, other, connect, lines } = await start(t);
    const client = connect();
    const write = (at: number, timeoutMs: number) =>
      new Promise((resolve) => {
        // A put of the key `k`. With prev_kv, it is not bundled.
        const request = Buffer.from(at % 2 === 0 ? [10, 1, 107] : [10, 1, 107, 32, 1]);
        const same = (bytes: Buffer): Buffer => bytes;
        const deadline = Date.now() + timeoutMs;
        client.makeUnaryRequest(PUT, same, same, request, { deadline }, resolve);
      });
    await call(client, PUT, { key: 'k' });
    other.signal('SIGSTOP');
    await Promise.all([write(0, 300), write(1, 300)]);
    other.signal('SIGCONT');
    for (let at = 0; at < 300; at++) await write(at, 1 + (at % 7));
    await call(client, PUT, { key: 'k' });
    const { kvs } = await call(client, RANGE, { key: 'k' });
    const [{ version }] = kvs as [{ version: string }];
    await member.stop();
    const changes = lines().filter(({ changed }) => changed === true);
    assert.ok(changes.some(({ event }) => event === 'late'));
    assert.deepEqual(
      changes.map(({ revision }) => revision).sort((a, b) => a - b),
      Array.from({ length: Number(version) }, (_, at) => at + 2),
    );
  });

  it('RECORDS-I7: a crash -> a gap; a stop with a write in flight -> its line, and no gap', async (t) => {
    const { member, other, connect, lines } = await start(t);
    await member.kill();
    await member.restart();
    const client = connect();
    await call(client, PUT, { key: 'first' });
    other.signal('SIGSTOP');
    const failed = assert.rejects(call(client, PUT, { key: 'in flight' }));
    await call(client, RANGE, { key: 'first', serializable: true });
    await member.stop();
    await failed;
    other.signal('SIGCONT');
    assert.equal(lines().at(-2).request, 'key:"in flight" ');
    assert.deepEqual(
      lines().flatMap((line) => (line.call === undefined ? line.event : [])),
      ['start', 'gap', 'start', 'stop'],
    );
    assert.doesNotMatch(member.log, /lines of the audit log are lost/);
  });
});
