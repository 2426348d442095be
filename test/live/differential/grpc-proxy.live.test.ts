/**
 * etcdctl prints the same output through every combination of etcd and etcd-ts as gRPC proxy and as
 * member. Also tests that the proxy coalesces watches and hides a member's outage from clients.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { memoryMib } from '../../support/clients/bystander.ts';
import { call, decode, encode, grpcClient, openStream } from '../../support/clients/grpc-client.ts';
import { liveSkipReason, MemberProcess, realTool, run } from '../../support/processes.ts';
import { ProxyProcess } from '../../support/proxy/proxy-process.ts';
import { until } from '../../support/until.ts';
import type { CommandStep, Step } from './etcdctl-script.ts';
import { ScriptRun, type StepOutput } from './run-script.ts';

type Kind = 'etcd' | 'etcd-ts';

const PUT = '/etcdserverpb.KV/Put';
const WATCH = '/etcdserverpb.Watch/Watch';

/**
 * Left out: etcdctl's own log, since etcd's proxy gives errors without their codes; ids of the cluster
 * and of leases.
 */
const comparable = (output: string): string =>
  output
    .replace(/^\{"level":"warn".*\n/gm, '')
    .replace(/"(cluster|member)_id":\d+/g, '"$1_id":N')
    .replace(/\b[0-9a-f]{13,16}\b/g, 'ID')
    .replace(/remaining\(\d+s\)/g, 'remaining(N)');

const cmd = (...args: readonly string[]): CommandStep => ({ args, normalise: comparable });
const line = (text: string): CommandStep => cmd(...text.split(' '));
const by = (user: string, text: string): CommandStep => cmd(`--user=${user}`, ...text.split(' '));

const SCRIPT: readonly Step[] = [
  line('put a 1 --prev-kv'),
  line('put a 2 --prev-kv -w json'),
  line('get a -w json'),
  line('get a --consistency=s'),
  line('put b 1'),
  line('get a --prefix --consistency=s --rev=2'),
  line('del a b --prev-kv'),
  line('get a --consistency=s'),
  { ...cmd('txn'), input: 'value("b") = "1"\n\nput c 1\nget b\n\nget c\n\n' },
  {
    live: ['watch', 'w', '--prefix', '--prev-kv'],
    during: [line('put w1 1'), line('put w1 2'), line('put x 1'), line('del w1')],
    lines: 13,
    normalise: comparable,
  },
  { live: ['watch', 'a', '--rev=2'], during: [], lines: 9, normalise: comparable },
  {
    ...line('lease grant 100'),
    capture: { name: 'lease', pattern: /lease (\w{16}) granted/ },
  },
  line('put leased 1 --lease={lease}'),
  line('lease timetolive {lease} --keys'),
  line('lease keep-alive --once {lease}'),
  line('lease revoke {lease}'),
  line('get leased'),
  line('lock l echo held'),
  {
    live: ['elect', 'e', 'me'],
    during: [],
    lines: 2,
    normalise: comparable,
  },
  line('compaction 5'),
  line('get a --rev=3'),
  ...['user add root:r', 'user grant-role root root', 'user add u:p', 'role add r'].map(line),
  ...['role grant-permission r readwrite w --prefix=true', 'user grant-role u r'].map(line),
  line('auth enable'),
  line('get w1'),
  ...['put w1 1', 'get w1 --consistency=s', 'get b', 'watch b'].map((text) => by('u:p', text)),
  by('u:wrong', 'get w1'),
  by('root:r', 'auth disable'),
];

async function outputs(proxyKind: Kind, member: MemberProcess): Promise<StepOutput[]> {
  const proxy = await ProxyProcess.start({ kind: proxyKind, endpoints: [member.endpoint] });
  try {
    return await new ScriptRun(realTool('etcdctl') ?? '', proxy.endpoint, member.endpoint).all(
      SCRIPT,
    );
  } finally {
    await proxy.dispose();
  }
}

describe('etcdctl through proxies', { skip: liveSkipReason('etcd', 'etcdctl') }, () => {
  it('same output for etcd and etcd-ts, each as proxy and as member', async () => {
    const ways = [
      ['etcd', 'etcd'],
      ['etcd-ts', 'etcd'],
      ['etcd', 'etcd-ts'],
      ['etcd-ts', 'etcd-ts'],
    ] as const;
    const [expected, ...others] = await Promise.all(
      ways.map(async ([proxy, kind]) => {
        const member = await MemberProcess.start({ kind });
        try {
          return await outputs(proxy, member);
        } finally {
          await member.dispose();
        }
      }),
    );
    for (const found of others) assert.deepEqual(found, expected);
  });

  it("leasing proxies of etcd and etcd-ts revoke each other's keys, and read offline", async (t) => {
    const member = await MemberProcess.start({ kind: 'etcd-ts' });
    t.after(() => member.dispose());
    const options = { endpoints: [member.endpoint], flags: ['--experimental-leasing-prefix=own/'] };
    const ours = await ProxyProcess.start({ kind: 'etcd-ts', ...options });
    t.after(() => ours.dispose());
    const theirs = await ProxyProcess.start({ kind: 'etcd', ...options });
    t.after(() => theirs.dispose());
    const at = async ({ endpoint }: { endpoint: string }, ...args: string[]) =>
      (await run(realTool('etcdctl') ?? '', [`--endpoints=${endpoint}`, ...args])).stdout;
    for (const [key, owner, writer] of [
      ['a', ours, theirs],
      ['b', theirs, ours],
    ] as const) {
      await at(writer, 'put', key, '1');
      assert.equal(await at(owner, 'get', key), `${key}\n1\n`);
      assert.equal(await at(member, 'get', `own/${key}`), `own/${key}\n\n`);
      assert.equal(await at(writer, 'put', key, '2'), 'OK\n');
      assert.equal(await at(owner, 'get', key), `${key}\n2\n`);
    }
    await at(ours, 'put', 'c', '1');
    await at(ours, 'get', 'c');
    await member.kill();
    assert.equal(await at(ours, 'get', 'c'), 'c\n1\n');
  });
});

describe('etcd-ts grpc-proxy', { skip: liveSkipReason('etcd') }, () => {
  let member: MemberProcess;
  let proxy: ProxyProcess;
  before(async () => {
    member = await MemberProcess.start({ kind: 'etcd' });
    proxy = await ProxyProcess.start({ kind: 'etcd-ts', endpoints: [member.endpoint] });
  });
  after(async () => {
    await proxy.dispose();
    await member.dispose();
  });

  /** Opens a watch through the proxy; tells of each response that has events. */
  async function watch(
    client: ReturnType<typeof grpcClient>,
    key: string,
    onEvents: (count: number) => void = () => undefined,
  ): Promise<ReturnType<typeof openStream>> {
    const stream = openStream(client, WATCH);
    stream.on('error', () => undefined);
    stream.write(encode('etcdserverpb.WatchRequest', { createRequest: { key } }));
    await new Promise<void>((resolve) => {
      stream.on('data', (bytes: Buffer) => {
        const { created, events } = decode('etcdserverpb.WatchResponse', bytes);
        if (created === true) resolve();
        else onEvents((events as unknown[]).length);
      });
    });
    return stream;
  }

  const metric = async (endpoint: string, path: string, name: string): Promise<number> => {
    const text = await (await fetch(`http://${endpoint}${path}`)).text();
    return Number(new RegExp(`^${name} (\\S+)$`, 'm').exec(text)?.[1]);
  };

  it('logs its memory budget, and the shares that follow from it', async () => {
    await until('the budget is logged', () => /"memory budget".*\n/.test(proxy.log));
    const logged = JSON.parse(/^.*"memory budget".*$/m.exec(proxy.log)?.[0] ?? '');
    assert.equal(logged['share-bytes'].cached_ranges, Math.min(2 ** 26, logged.bytes / 16));
    assert.equal(logged['share-bytes'].watch_backlogs, Math.min(2 ** 27, logged.bytes / 8));
  });

  it('100 readers leave the proxy below 80 MiB', async (t) => {
    const client = grpcClient(proxy.endpoint);
    t.after(() => client.close());
    const read = async (): Promise<void> => {
      for (let count = 0; count < 150; count++)
        await call(client, '/etcdserverpb.KV/Range', { key: 'k' });
    };
    await Promise.all(Array.from({ length: 100 }, read));
    const mib = memoryMib(proxy);
    assert.ok(mib < 80, `${mib} MiB`);
  });

  it('1,000 watchers of a key share one upstream watch, and a put waits for a restart', async () => {
    const clients = Array.from({ length: 10 }, () => grpcClient(proxy.endpoint));
    let heard = 0;
    const note = (count: number): void => void (heard += count);
    await Promise.all(
      clients.flatMap((client) => Array.from({ length: 100 }, () => watch(client, 'k', note))),
    );
    const watchers = 'etcd_debugging_mvcc_watcher_total';
    assert.equal(await metric(member.endpoint, '/metrics', watchers), 1);
    const put = (): Promise<unknown> => call(clients[0] as never, PUT, { key: 'k', value: 'v' });
    await put();
    await until('all watchers get the event', () => heard === 1000);
    await member.kill();
    await until('the proxy notices', () => proxy.log.includes('failed to connect to an endpoint'));
    await Promise.all([put(), member.restart()]);
    await until('all watchers get the second event', () => heard === 2000);
    for (const client of clients) client.close();
  });

  it('clients that do not read cost the proxy no memory', async () => {
    const client = grpcClient(proxy.endpoint);
    const streams = await Promise.all(Array.from({ length: 50 }, () => watch(client, 'slow')));
    for (const stream of streams) stream.pause();
    const resident = (): Promise<number> =>
      metric(proxy.endpoint, '/proxy/metrics', 'process_resident_memory_bytes');
    const writer = grpcClient(proxy.endpoint);
    const value = 'x'.repeat(200_000);
    const write = async (count: number): Promise<void> => {
      for (let n = 0; n < count; n++) await call(writer, PUT, { key: 'slow', value });
    };
    // Until Node's heap has the size that it needs for such values.
    await write(50);
    const before = await resident();
    await write(100);
    const grownMib = ((await resident()) - before) / 2 ** 20;
    assert.ok(grownMib < 150, `of 1000 MiB that they have not read, ${grownMib} are held`);
    client.close();
    writer.close();
  });
});
