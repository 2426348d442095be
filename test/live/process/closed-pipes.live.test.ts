/** Commands whose reader has gone, as after `| head`. etcd's programs die of SIGPIPE, without a word. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { call } from '../../support/clients/grpc-client.ts';
import { etcdutlTs } from '../../support/etcdutl-run.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { freePort, type MemberProcess, ownCommand, run } from '../../support/processes.ts';
import { until } from '../../support/until.ts';

type Line = readonly ['etcd-ts' | 'etcdutl-ts', ...string[]];

function startUnread([name, ...words]: Line, closesStderr = false) {
  const [command, ...args] = ownCommand(name);
  const child = spawn(command, [...args, ...words], { stdio: ['ignore', 'pipe', 'pipe'] });
  child.stdout.destroy();
  if (closesStderr) child.stderr.destroy();
  return child;
}

async function assertDiesQuietly(line: Line, closesStderr = false): Promise<void> {
  const child = startUnread(line, closesStderr);
  const [errors, ending] = await Promise.all([
    closesStderr ? '' : text(child.stderr),
    once(child, 'exit'),
  ]);
  assert.deepEqual([ending, errors], [[null, 'SIGPIPE'], ''], line.join(' '));
}

describe('a closed pipe', { timeout: 180_000 }, () => {
  let cluster: LiveCluster;
  let member: MemberProcess;
  const kv = (method: string, request: object) =>
    call(cluster.client(member), `/etcdserverpb.KV/${method}`, { ...request });
  const shop = { key: Buffer.from('/shop/'), rangeEnd: Buffer.from('/shop0') };
  const count = async () => Number((await kv('Range', { ...shop, countOnly: true }))['count']);

  before(async () => {
    cluster = await LiveCluster.start(1);
    member = cluster.members[0] as MemberProcess;
    await Promise.all(
      Array.from({ length: 350 }, (_, at) => kv('Put', { key: Buffer.from(`/shop/${at}`) })),
    );
    await kv('DeleteRange', shop);
  });
  after(() => cluster.dispose());

  it('stops a command that only prints', async () => {
    const endpoints = `--endpoints=${member.endpoint}`;
    const lines: Line[] = [
      ['etcd-ts', '--help'],
      ['etcd-ts', 'completion', 'bash'],
      ['etcd-ts', 'gateway', '--help'],
      ['etcd-ts', 'dry-run', `--data-dir=${join(member.folder, 'none')}`],
      ['etcdutl-ts', '--help'],
      ['etcdutl-ts', 'undo', '/shop/', endpoints],
      ['etcdutl-ts', 'clients', '--refresh=1h', endpoints],
    ];
    for (const line of lines) await assertDiesQuietly(line);
  });

  it('lets an undo write all its keys', async () => {
    assert.equal(await count(), 0);
    await assertDiesQuietly([
      'etcdutl-ts',
      'undo',
      '/shop/',
      '--apply',
      `--endpoints=${member.endpoint}`,
    ]);
    assert.equal(await count(), 350);
  });

  it('does not stop a proxy', async (t) => {
    const address = `127.0.0.1:${await freePort()}`;
    const flags = [`--endpoints=${member.endpoint}`, `--listen-addr=${address}`];
    const proxy = startUnread(['etcd-ts', 'gateway', 'start', ...flags], true);
    t.after(() => proxy.kill('SIGKILL'));
    await until('the proxy serves', () =>
      fetch(`http://${address}/health`).then(
        ({ ok }) => ok,
        () => false,
      ),
    );
    proxy.kill();
    assert.deepEqual(await once(proxy, 'exit'), [null, 'SIGTERM']);
  });

  it('lets a restore finish', async () => {
    const [file, restored] = [join(member.folder, 's.db'), join(member.folder, 'restored')];
    await member.stop();
    assert.equal(
      (await etcdutlTs('snapshot', 'save', file, `--data-dir=${member.dataDir}`)).code,
      0,
    );
    await assertDiesQuietly(
      ['etcdutl-ts', 'snapshot', 'restore', file, `--data-dir=${restored}`],
      true,
    );
    assert.ok(existsSync(join(restored, 'member/wal')));
  });

  it('differs from a full disk, which is an error', async () => {
    const { code, stderr } = await run('sh', [
      '-c',
      '"$@" >/dev/full',
      'sh',
      ...ownCommand('etcdutl-ts'),
      'version',
    ]);
    assert.equal(code, 1);
    assert.match(stderr, /^Error: failed to write the output: ENOSPC[^\n]*\n$/);
  });
});
