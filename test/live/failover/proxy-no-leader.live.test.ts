// run: with threads

/** When a watch that requires a leader fails through the gRPC proxy, with a long election timeout. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client, credentials, Metadata } from '@grpc/grpc-js';
import { call, encodeRequest } from '../../support/clients/grpc-client.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { liveSkipReason, type MemberProcess } from '../../support/processes.ts';
import { ProxyProcess } from '../../support/proxy/proxy-process.ts';

const WATCH = '/etcdserverpb.Watch/Watch';
/** A member then waits at least 10 s after it has missed its leader. */
const ELECTION_TIMEOUT_MS = 5000;
/** Time for the proxy to open its own streams. */
const SETTLE_MS = 2000;

const same = (bytes: Buffer): Buffer => bytes;

/** Resolves once the watcher is created. `ended` resolves to the error's text. */
async function watch(t: TestContext, endpoint: string, token: string | undefined) {
  const client = new Client(endpoint, credentials.createInsecure());
  t.after(() => client.close());
  const metadata = new Metadata();
  metadata.set('hasleader', 'true');
  if (token !== undefined) metadata.set('token', token);
  const stream = client.makeBidiStreamRequest(WATCH, same, same, metadata);
  const ended = once(stream, 'error').then(([error]) => error.details);
  stream.write(encodeRequest(WATCH, { createRequest: { key: Buffer.from('key') } }));
  await once(stream, 'data');
  return { ended };
}

async function enableAuth(cluster: LiveCluster, member: MemberProcess): Promise<string> {
  const auth = (method: string, request: Record<string, unknown>) =>
    call(cluster.client(member), `/etcdserverpb.Auth/${method}`, request);
  const root = { name: 'root', password: 'secret' };
  await auth('UserAdd', root);
  await auth('UserGrantRole', { user: 'root', role: 'root' });
  await auth('AuthEnable', {});
  return String((await auth('Authenticate', root))['token']);
}

describe('PROXY-I15: the quorum is lost', { concurrency: true }, () => {
  // etcd-ts redirects a stream without a token. The proxy itself must end one with a token.
  for (const [kind, hasToken] of [
    ['etcd-ts', false],
    ['etcd-ts', true],
    ['etcd', true],
  ] as const) {
    const name = `${kind}, ${hasToken ? 'with' : 'without'} a token -> a watch lasts as long as at the member`;
    it(name, { skip: kind === 'etcd' && liveSkipReason('etcd'), timeout: 180_000 }, async (t) => {
      const flags = [`--election-timeout=${ELECTION_TIMEOUT_MS}`, '--bcrypt-cost=4'];
      const cluster = await LiveCluster.start(3, { kind, flags });
      t.after(() => cluster.dispose());
      const leader = await cluster.leader();
      const member = cluster.members.find((one) => one !== leader) as MemberProcess;
      const proxy = await ProxyProcess.start({ kind: 'etcd-ts', endpoints: [member.endpoint] });
      t.after(() => proxy.dispose());
      const token = hasToken ? await enableAuth(cluster, member) : undefined;
      const direct = await watch(t, member.endpoint, token);
      const proxied = await watch(t, proxy.endpoint, token);
      await sleep(SETTLE_MS);
      await Promise.all(cluster.members.filter((one) => one !== member).map((one) => one.kill()));

      const early = proxied.ended.then(() => sleep(ELECTION_TIMEOUT_MS / 2, 'the proxy was first'));
      assert.equal(await Promise.race([direct.ended, early]), 'etcdserver: no leader');
      assert.equal(await proxied.ended, 'etcdserver: no leader');
    });
  }
});
