/** Tests hash requests against the handler in `peer/serve`, and against malformed responses. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, it } from 'node:test';
import type { PeerHash } from '../../../../../src/member/runtime/corruption/peer-hashes.ts';
import { type Caller, MvccError } from '../../../../../src/mvcc/index.ts';
import { PEER_RESPONSE_BYTES_MAX } from '../../../../../src/server/client/peer-request.ts';
import { HttpRemoteHashes } from '../../../../../src/server/peer/rpc/http-remote-hashes.ts';
import { ManualTime } from '../../../../support/peer/manual-time.ts';
import { NO_SERVICES, TestMember } from '../../../../support/peer/test-member.ts';
import { until } from '../../../../support/until.ts';

const CLUSTER = 0xcdefn;

async function requestHashFrom(listener: RequestListener, timeoutMs = 1000): Promise<PeerHash> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const remote = new HttpRemoteHashes(timeoutMs);
  try {
    const request = { cluster: CLUSTER, revision: 5 };
    return await remote.hashAt(`http://127.0.0.1:${port}`, request);
  } finally {
    remote.close();
    server.closeAllConnections();
    server.close();
  }
}

const responding =
  (body: string, status = 200, headers: Record<string, string> = {}): RequestListener =>
  (_request, response) => {
    response.writeHead(status, headers);
    response.end(body);
  };

describe('http remote hashes', () => {
  it('a peer that disconnects -> its hash is cancelled', async (t) => {
    const callers: (Caller | undefined)[] = [];
    const hashAt = (_revision: number, caller?: Caller) =>
      new Promise<never>(() => callers.push(caller));
    const member = await TestMember.start(1n, {
      time: new ManualTime(),
      clusterId: CLUSTER,
      services: { ...NO_SERVICES, hashes: { hashAt } },
    });
    t.after(() => member.stop());
    const remote = new HttpRemoteHashes(600_000);
    const failed = assert.rejects(remote.hashAt(member.url, { cluster: CLUSTER, revision: 5 }));
    await until('the hash begins', () => callers.length > 0);
    assert.equal(callers[0]?.cancelled, false);
    remote.close();
    await failed;
    await until('the hash is cancelled', () => callers[0]?.cancelled === true);
  });

  it('an etcd-ts peer -> its hash, or the matching CorruptionError', async () => {
    const hash = { currentRevision: 9, hash: 4_000_000_000, compactRevision: -1, hashRevision: 5 };
    const rejectWith = (code: 'MVCC_COMPACTED' | 'MVCC_FUTURE_REVISION') =>
      Promise.reject(new MvccError(code, 'no'));
    const member = await TestMember.start(1n, {
      time: new ManualTime(),
      clusterId: CLUSTER,
      services: {
        ...NO_SERVICES,
        hashes: {
          hashAt: (revision) => {
            if (revision === 5) return Promise.resolve(hash);
            return rejectWith(revision < 5 ? 'MVCC_COMPACTED' : 'MVCC_FUTURE_REVISION');
          },
        },
      },
    });
    const remote = new HttpRemoteHashes(1000);
    const hashAt = (revision: number, cluster = CLUSTER): Promise<PeerHash> =>
      remote.hashAt(member.url, { cluster, revision });
    try {
      assert.deepEqual(await hashAt(5), hash);
      await assert.rejects(hashAt(1), {
        code: 'CORRUPTION_PEER_COMPACTED',
        message: 'etcdserver: mvcc: required revision has been compacted',
      });
      await assert.rejects(hashAt(6), {
        code: 'CORRUPTION_PEER_BEHIND',
        message: 'etcdserver: mvcc: required revision is a future revision',
      });
      await assert.rejects(hashAt(5, 1n), {
        code: 'CORRUPTION_OTHER_CLUSTER',
        message: 'etcdserver: cluster ID mismatch',
      });
    } finally {
      remote.close();
      await member.stop();
    }
  });

  it('the request -> has the same method, path, headers and body as etcd sends', async () => {
    const seen = new Promise<unknown[]>((resolve) => {
      void requestHashFrom((request, response) => {
        const chunks: Buffer[] = [];
        request.on('data', (chunk: Buffer) => chunks.push(chunk));
        request.on('end', () => {
          const { method, url, headers } = request;
          const body = Buffer.concat(chunks).toString();
          resolve([method, url, headers['x-etcd-cluster-id'], headers['content-type'], body]);
          response.end('{"header":{}}');
        });
      });
    });
    const body = '{"revision":5}';
    assert.deepEqual(await seen, ['GET', '/members/hashkv', 'cdef', 'application/json', body]);
  });

  it('omitted fields are read as zero, and unknown fields are ignored', async () => {
    const zeros = { currentRevision: 0, hash: 0, compactRevision: 0, hashRevision: 0 };
    assert.deepEqual(await requestHashFrom(responding('{}')), zeros);
    const more = '{"header":{"cluster_id":18446744073709551615,"revision":3},"x":[1],"hash":1}\n';
    const found = { ...zeros, currentRevision: 3, hash: 1 };
    assert.deepEqual(await requestHashFrom(responding(more)), found);
  });

  const bad: readonly (readonly [string, RequestListener])[] = [
    ['invalid JSON', responding('hash')],
    ['a JSON array', responding('[]')],
    ['null', responding('null')],
    ['a hash that is not a number', responding('{"hash":"1"}')],
    ['a fractional hash', responding('{"hash":1.5}')],
    ['a header that is not an object', responding('{"header":7}')],
    ['a revision that is not a safe integer', responding('{"header":{"revision":1e300}}')],
    ['status 503', responding('{}', 503)],
    ['a redirect', responding('{}', 302, { location: 'http://127.0.0.1:1/' })],
    [
      'a body larger than PEER_RESPONSE_BYTES_MAX',
      responding(`{}${' '.repeat(PEER_RESPONSE_BYTES_MAX)}`),
    ],
    ['no response', () => undefined],
    ['a truncated response', (_request, response) => void response.write('{')],
    ['a broken connection', (request) => void request.socket.destroy()],
  ];
  for (const [name, listener] of bad) {
    it(`${name} -> rejects`, () => assert.rejects(requestHashFrom(listener, 200)));
  }

  it('a long error response -> truncated in the error message', () =>
    assert.rejects(requestHashFrom(responding('x'.repeat(10_000), 500)), {
      code: 'CORRUPTION_NO_HASH',
      message: `unknown error: ${'x'.repeat(200)}`,
    }));
});
