/** The v2 API in a cluster, with writes through all members and with member failures. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { call, type Fields } from '../../support/clients/grpc-client.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { etcdLine, liveSkipReason, MemberProcess } from '../../support/processes.ts';
import { STABLE_LEADER } from '../../support/stable-leader.ts';
import { until } from '../../support/until.ts';

interface Answer {
  readonly action: string;
  readonly errorCode?: number;
  readonly node: Node;
}

interface Node {
  readonly key: string;
  readonly value: string;
  readonly modifiedIndex: number;
  readonly ttl?: number;
  readonly nodes?: Node[];
}

const flags = ['--enable-v2'];
const LIMIT = { timeout: 180_000 };

async function keys({ endpoint }: MemberProcess, path: string, method = 'GET'): Promise<Answer> {
  return (await (await fetch(`http://${endpoint}/v2/keys${path}`, { method })).json()) as Answer;
}

/** The events of the whole tree from now on, as they come. */
async function stream({ endpoint }: MemberProcess) {
  const { body } = await fetch(`http://${endpoint}/v2/keys?wait=true&recursive=true&stream=true`);
  const watch = { events: [] as Answer[], isOver: false };
  const read = async () => {
    let rest = '';
    for await (const text of body?.pipeThrough(new TextDecoderStream()) ?? []) {
      const lines = (rest + text).split('\n');
      rest = lines.pop() ?? '';
      watch.events.push(...lines.map((line) => JSON.parse(line) as Answer));
    }
    watch.isOver = true;
  };
  // The member is killed in the end.
  read().catch(() => undefined);
  return watch;
}

describe('the v2 API in a cluster', () => {
  it(
    'V2-I1 the leader is killed -> no lost write, skipped index or duplicate event',
    LIMIT,
    async (t) => {
      const cluster = await LiveCluster.start(3, { flags });
      t.after(() => cluster.dispose());
      const leader = await cluster.leader();
      const watches = await Promise.all(cluster.members.filter((m) => m !== leader).map(stream));
      const acknowledged: Node[] = [];
      let sent = 0;
      const writers = [...cluster.members, ...cluster.members].map(async (member) => {
        while (acknowledged.length < 1200 && !t.signal.aborted) {
          const answer = await keys(member, `/queue?value=${sent++}`, 'POST').catch(
            () => undefined,
          );
          if (answer?.action === 'create') acknowledged.push(answer.node);
          else await sleep(50);
        }
      });
      await until('writes go on', () => acknowledged.length > 400);
      await leader.kill();
      await until('writes come back', () => acknowledged.length > 800);
      await leader.restart();
      await Promise.all(writers);

      const { nodes = [] } = (await keys(leader, '/queue?quorum=true&sorted=true')).node;
      assert.deepEqual(
        nodes.map((node) => node.modifiedIndex),
        nodes.map((_, at) => at + 4),
      );
      assert.equal(new Set(nodes.map((node) => node.value)).size, nodes.length);
      for (const node of acknowledged) assert.deepEqual(nodes[node.modifiedIndex - 4], node);
      for (const { events } of watches) {
        await until('all events come', () => events.length >= nodes.length);
        assert.deepEqual(
          events.map(({ node }) => node),
          nodes,
        );
      }
      await cluster.equalHash();
    },
  );

  it('catch-up from a snapshot ends v2 watches and restores the v2 keys', LIMIT, async (t) => {
    const short = ['--snapshot-count=10', '--snapshot-catchup-entries=5'];
    const cluster = await LiveCluster.start(3, { flags: [...flags, ...short, STABLE_LEADER] });
    t.after(() => cluster.dispose());
    const leader = await cluster.leader();
    const late = cluster.members.find((member) => member !== leader) ?? assert.fail();
    const watch = await stream(late);
    late.signal('SIGSTOP');
    // Until the leader has given up the connection: else the entries wait for it in the socket.
    const filler = { key: 'filler', value: 'x'.repeat(1_000_000) };
    const put = () => call(cluster.client(leader), '/etcdserverpb.KV/Put', filler);
    for (let count = 0; count < 30; count++) await put();
    await sleep(7000);
    for (let count = 0; count < 60; count++) await keys(leader, `/a?value=${count}`, 'PUT');
    const { revision } = (await put())['header'] as Fields;
    await call(cluster.client(leader), '/etcdserverpb.KV/Compact', { revision, physical: true });
    late.signal('SIGCONT');
    await until(
      'the wait ends, or misses nothing',
      () => watch.isOver || watch.events.length === 60,
    );
    assert.equal((await keys(late, '/a?quorum=true')).node.value, '59');
    assert.equal((await keys(late, '/a?wait=true&waitIndex=4')).node.value, '0');
    assert.equal((await keys(late, '/a?value=last', 'PUT')).node.modifiedIndex, 64);
  });
});

const NO_V2_API = etcdLine() !== '3.5' && 'etcd 3.6 removed the v2 API';

describe("migration of etcd's v2 store", {
  skip: [liveSkipReason('etcd'), NO_V2_API].find(Boolean) ?? false,
}, () => {
  it('V2-I4 keys in its snapshot and WAL keep their indexes and TTLs', LIMIT, async (t) => {
    const real = await MemberProcess.start({
      kind: 'etcd',
      flags: [...flags, '--snapshot-count=20'],
    });
    t.after(() => real.dispose());
    for (let round = 0; round < 9; round++) {
      await keys(real, `/queue?value=${round}`, 'POST');
      await keys(real, `/deep/${round}/ends?value=%C3%A4&ttl=900`, 'PUT');
      await keys(real, `/empty/${round}?dir=true`, 'PUT');
      await keys(real, `/_hidden?value=${round}`, 'PUT');
      await keys(real, `/deep/${round - 5}?recursive=true`, 'DELETE');
    }
    const all = async (member: MemberProcess) => {
      const found = [
        await keys(member, '?recursive=true&sorted=true'),
        await keys(member, '/_hidden'),
      ];
      return JSON.stringify(found, (name, value: unknown) => (name === 'ttl' ? 0 : value));
    };
    const before = await all(real);
    const last = (await keys(real, '/_last', 'PUT')).node.modifiedIndex;
    await real.kill();
    const files = () => readdirSync(real.dataDir, { recursive: true, encoding: 'utf8' }).sort();
    const left = files();
    const refused = await MemberProcess.launch({ kind: 'etcd-ts', folder: real.folder });
    assert.equal(await refused.exited, 1);
    assert.deepEqual(files(), left, 'a start without the flag leaves the directory as it was');
    const ours = await MemberProcess.start({ kind: 'etcd-ts', flags, folder: real.folder });
    t.after(() => ours.dispose());
    assert.equal(await all(ours), before);
    await ours.kill();
    await ours.restart();
    assert.equal(await all(ours), before);
    assert.equal((await keys(ours, '/next', 'PUT')).node.modifiedIndex, last + 1);
  });
});
