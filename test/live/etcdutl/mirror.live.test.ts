/** `etcdutl-ts mirror` between real servers of both kinds. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it, type TestContext } from 'node:test';
import { utf8Bytes, utf8Text } from '../../../src/base/utf8.ts';
import { keysUnder, rangeOf } from '../../../src/etcdutl/restore/differences.ts';
import { KVService, LeaseService, PutRequest, RequestOp } from '../../../src/pb/index.ts';
import { Session } from '../../../src/server/client/session.ts';
import { etcdutlTs } from '../../support/etcdutl-run.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import {
  liveSkipReason,
  MemberProcess,
  ownCommand,
  temporaryFolder,
} from '../../support/processes.ts';
import { until } from '../../support/until.ts';

const { Compact, DeleteRange, Range, Txn } = KVService.methods;
const { LeaseGrant, LeaseRevoke, LeaseTimeToLive } = LeaseService.methods;

class Client extends Session {
  readonly endpoints: string;

  constructor(endpoints: string) {
    const timeouts = { dialTimeoutMs: 20_000, timeoutMs: 60_000, waitForReady: 'always' } as const;
    super({ endpoints: endpoints.split(','), tls: undefined, user: undefined, ...timeouts });
    this.endpoints = endpoints;
  }

  /** Puts all keys in one txn, and resolves to its revision. */
  async put(keys: readonly string[], value: string, lease = 0n): Promise<number> {
    const success = keys.map((key) =>
      RequestOp.create({
        requestPut: PutRequest.create({ key: utf8Bytes(key), value: utf8Bytes(value), lease }),
      }),
    );
    return (await this.call(Txn, { success })).header?.revision ?? 0;
  }

  async rows(prefix: string, revision = 0): Promise<string[]> {
    const rows = keysUnder(utf8Bytes(prefix), revision, (request) => this.call(Range, request));
    return Array.fromAsync(
      rows,
      ({ key, value, lease }) =>
        `${utf8Text(key)?.slice(prefix.length)}=${utf8Text(value)}@${lease}`,
    );
  }

  has(prefix: string, ...rows: string[]): Promise<unknown> {
    return until(
      `${rows.join()} under ${prefix}`,
      async () => (await this.rows(prefix)).join() === rows.join(),
    );
  }
}

const names = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, at) => `${prefix}${at}`);

const lineOf = (from: Client, to: Client, prefix: string): string[] => [
  'mirror',
  to.endpoints,
  `--endpoints=${from.endpoints}`,
  `--prefix=${prefix}`,
  '--dial-timeout=20s',
];

/** Starts a mirror, and waits until it follows. */
async function follow(t: TestContext, line: readonly string[]) {
  const [command, ...args] = ownCommand('etcdutl-ts');
  const child = spawn(command, [...args, ...line], { stdio: ['ignore', 'pipe', 'pipe'] });
  t.after(() => child.kill('SIGKILL'));
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));
  const ended = once(child, 'close').then(([code]) => `${code} ${output}`);
  await until(
    () => `the copy: ${output}`,
    () => output.includes('Caught up'),
  );
  const signal = (name: NodeJS.Signals): Promise<string> => (child.kill(name), ended);
  return { ended, signal };
}

describe('etcdutl-ts mirror', { skip: liveSkipReason('etcd'), concurrency: 3 }, () => {
  const members: MemberProcess[] = [];
  let etcd: Client;
  let own: Client;

  before(async () => {
    const folder = temporaryFolder();
    const limits = join(folder, 'limits.yaml');
    writeFileSync(limits, 'limits: [{ name: slow, prefix: /slow/, requests-per-second: 3 }]');
    const flags = [`--limits-file=${limits}`, '--max-txn-ops=50'];
    const starting = [{ kind: 'etcd' }, { kind: 'etcd-ts', folder, flags }] as const;
    members.push(...(await Promise.all(starting.map((one) => MemberProcess.start(one)))));
    [etcd, own] = members.map(({ endpoint }) => new Client(endpoint)) as [Client, Client];
  });
  after(async () => {
    for (const client of [etcd, own]) client.close();
    await Promise.all(members.map((member) => member.dispose()));
  });

  it('--once, to a lower txn limit and a rate limit -> all keys, under the new prefix', async () => {
    await etcd.put(names('/a\0', 128), 'small');
    for (const key of names('/a\0large', 3)) await etcd.put([key], 'x'.repeat(1_000_000));
    const line = [...lineOf(etcd, own, '/a\\x00'), '--dest-prefix=/slow/', '--once'];
    const { stdout, stderr } = await etcdutlTs(...line);
    assert.match(stdout, /^Verified: 131 keys and 0 leases .*\nThe source has not changed/, stderr);
    const page = await (await fetch(`http://${own.endpoints}/metrics`)).text();
    assert.match(page, /^etcd_ts_limit_refusals_total\{.*\} [1-9]/m);
  });

  it("MIRROR-I1: another client's key, before, during or between runs -> is left alone", async (t) => {
    const line = lineOf(own, etcd, '/b/');
    const foreign = /has the key \/b\/k, which this mirror has not written/;
    await own.put(['/b/k'], 'source');
    await etcd.put(['/b/k', '/b/other'], 'theirs');
    assert.match((await etcdutlTs(...line, '--once')).stderr, foreign);
    await etcd.has('/b/', 'k=theirs@0', 'other=theirs@0');
    assert.equal((await etcdutlTs(...line, '--once', '--overwrite')).code, 0);
    await etcd.has('/b/', 'k=source@0');

    const [first, second] = [await follow(t, line), await follow(t, line)];
    assert.match(await first.signal('SIGTERM'), /^1 [^]*another mirror has taken over/);
    await etcd.put(['/b/k'], 'theirs');
    await own.put(['/b/k'], 'later');
    assert.match(await second.ended, foreign);
    assert.match((await etcdutlTs(...line, '--once')).stderr, foreign);
    await etcd.has('/b/', 'k=theirs@0');
    const same = await etcdutlTs(...lineOf(own, own, '/b/'), '--dest-prefix=/b/copy/', '--once');
    assert.match(same.stderr, /the same cluster/);
  });

  it('--overwrite with a forgotten or mistyped prefix -> deletes nothing', async () => {
    using spare = await MemberProcess.start({ kind: 'etcd-ts' }).then((member) => {
      members.push(member);
      return new Client(member.endpoint);
    });
    await own.put(['/e/k'], 'source');
    await spare.put(['/e/k', '/team/k'], 'theirs');
    const overwrite = (prefix: string, ...more: string[]) =>
      etcdutlTs(...lineOf(own, spare, prefix), '--overwrite', '--once', ...more);
    assert.match((await overwrite('')).stderr, /whole destination[^]*--no-dest-prefix/);
    const mistyped = await overwrite('/typo/', '--dest-prefix=/e/');
    assert.match(mistyped.stderr, /the source has no key under \/typo\//);
    await spare.has('/', 'e/k=theirs@0', 'team/k=theirs@0');

    assert.equal((await overwrite('/e/')).code, 0);
    await own.call(DeleteRange, rangeOf(utf8Bytes('/e/')));
    assert.equal((await overwrite('/e/')).code, 0);
    await spare.has('/', 'team/k=theirs@0');
  });

  it('MIRROR-I2, MIRROR-I3: txns stay whole through a leader change; a restart after a compaction converges', async (t) => {
    const cluster = await LiveCluster.start(3);
    using source = new Client(cluster.endpoints);
    t.after(() => cluster.dispose());
    for (const ID of [7n, 8n]) await source.call(LeaseGrant, { ID, TTL: 600 });
    await source.put(['/c/held'], 'x', 7n);
    await source.put(['/c/revoked'], 'x', 8n);
    const line = lineOf(source, etcd, '/c/');
    const mirror = await follow(t, line);
    const start = (await etcd.call(Range, { key: utf8Bytes('/c/held') })).header?.revision ?? 0;
    const group = names('/c/txn/', 30);
    for (let round = 0; round < 40; round++) {
      if (round === 20) await (await cluster.leader()).kill();
      await until('a write', () => source.put(group, String(round)).catch(() => false));
    }
    await source.call(LeaseRevoke, { ID: 8n });
    await etcd.has('/c/', ...(await source.rows('/c/')));
    await until(
      'the revocation',
      async () => (await etcd.call(LeaseTimeToLive, { ID: 8n })).TTL < 0,
    );
    for (let at = await etcd.put(['end'], ''); at > start; at--) {
      const values = (await etcd.rows('/c/txn/', at)).map((row) => row.split('=')[1]);
      assert.ok(values.length % 30 === 0 && new Set(values).size <= 1, `revision ${at}`);
    }

    await mirror.signal('SIGKILL');
    await source.call(DeleteRange, rangeOf(utf8Bytes('/c/txn/')));
    await source.call(Compact, { revision: await source.put(['/c/new'], 'y') });
    await etcd.call(LeaseRevoke, { ID: 7n });
    const again = await follow(t, line);
    await source.put(['/c/new'], 'z');
    assert.match(await again.signal('SIGINT'), /^0 [^]*Verified: 2 keys and 1 leases/);
    await etcd.has('/c/', 'held=x@7', 'new=z@0');
  });

  it("a lease -> is renewed at the destination while the source's lives, and then loses its keys", async (t) => {
    await own.call(LeaseGrant, { ID: 9n, TTL: 6 });
    const renew = () => own.call(LeaseService.methods.LeaseKeepAlive, { ID: 9n });
    const holder = setInterval(() => void renew(), 200);
    t.after(() => clearInterval(holder));
    await own.put(['/d/k'], 'x', 9n);
    await follow(t, lineOf(own, etcd, '/d/'));
    let lastTtl = Infinity;
    await until('a renewal', async () => {
      const previous = lastTtl;
      lastTtl = (await etcd.call(LeaseTimeToLive, { ID: 9n })).TTL;
      return previous >= 0 && lastTtl > previous;
    });
    await etcd.has('/d/', 'k=x@9');
    clearInterval(holder);
    await etcd.has('/d/');
  });
});
