import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, it } from 'node:test';
import { PEER_RESPONSE_BYTES_MAX } from '../../../../../src/server/client/peer-request.ts';
import { HttpRemoteCluster } from '../../../../../src/server/peer/rpc/http-remote-cluster.ts';
import { afterReplay } from '../../../../../src/server/peer/rpc/replayed-members.ts';

/** Starts a server with `listener`, runs `send` against it, and stops it. */
async function withServer<T>(
  listener: RequestListener,
  send: (remote: HttpRemoteCluster, url: string) => Promise<T>,
): Promise<T> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  try {
    return await send(new HttpRemoteCluster(), `http://127.0.0.1:${port}`);
  } finally {
    server.closeAllConnections();
    server.close();
  }
}

const MEMBERS =
  '[{"id":18446744073709551615,"peerURLs":["http://b:1"],"isLearner":true},' +
  '{"id":9223372036854775809,"peerURLs":["http://a:1"],"name":"a \\"id\\":1","clientURLs":["http://a:2"]}]\n';

const responding =
  (body: string, headers: Record<string, string> = {}, status = 200): RequestListener =>
  (request, response) => {
    response.writeHead(status, { ...headers, 'x-path': request.url });
    response.end(body);
  };

describe('http remote cluster', () => {
  it('/members -> sorted by ID, with all 64 bits of each ID', async () => {
    const listener = responding(MEMBERS, { 'X-Etcd-Cluster-ID': 'cdf818194e3a8c32' });
    const found = await withServer(listener, (remote, url) => remote.cluster(url, 1000));
    assert.equal(found.id, 0xcdf8_1819_4e3a_8c32n);
    assert.deepEqual(found.members, [
      {
        id: 2n ** 63n + 1n,
        peerURLs: ['http://a:1'],
        isLearner: false,
        name: 'a "id":1',
        clientURLs: ['http://a:2'],
      },
      { id: 2n ** 64n - 1n, peerURLs: ['http://b:1'], isLearner: true, name: '', clientURLs: [] },
    ]);
  });

  describe('FIRST-I1: the list of a peer that may be replaying its WAL', () => {
    const NEW = '{"id":1,"peerURLs":[]}';
    const RAN = '{"id":1,"peerURLs":[],"name":"a","clientURLs":["http://a:2"]}';
    const ADDED = '{"id":2,"peerURLs":[]}';

    /** Serves `lists` in order. Resolves to the names in the result, and the requests that it took. */
    async function ask(lists: string[], { own = 404, applied = 404, read = 500 } = {}) {
      const requests: string[] = [];
      const listener: RequestListener = (request, response) => {
        response.setHeader('X-Etcd-Cluster-ID', '1');
        if (request.url === '/members') {
          requests.push('list');
          response.end(`[${lists.shift()}]`);
        } else if (request.url === '/leases/internal') {
          requests.push('wait');
          response.writeHead(applied).end();
        } else response.writeHead(request.url === '/downgrade/enabled' ? read : own).end();
      };
      const { members } = await withServer(listener, (remote, url) =>
        afterReplay(remote).cluster(url, 1000),
      );
      return [members.map(({ name }) => name), requests.join(' ')];
    }

    it('etcd-ts, or all members have run -> the first list', async () => {
      assert.deepEqual(await ask([NEW], { own: 405 }), [[''], 'list']);
      assert.deepEqual(await ask([RAN]), [['a'], 'list']);
    });

    it('etcd -> the first list that applying its entries does not change', async () => {
      const lists = [NEW, `${RAN},${ADDED}`, `${RAN},${ADDED}`];
      assert.deepEqual(await ask(lists), [['a', ''], 'list wait list wait list']);
    });

    it('etcd is overloaded, but serves a linearizable read -> the list after that read', async () => {
      const found = await ask([NEW, NEW], { applied: 408, read: 200 });
      assert.deepEqual(found, [[''], 'list wait list']);
    });

    it('etcd is still applying -> no list', async () => {
      await assert.rejects(ask([NEW, NEW], { applied: 408 }), /has not applied its raft log/);
    });
  });

  it('parses the server and cluster versions from /version', async () => {
    const body = '{"etcdserver":"3.5.30","etcdcluster":"3.5.0"}';
    const versions = await withServer(responding(body), (remote, url) =>
      remote.versions(url, 1000),
    );
    assert.deepEqual(versions, { server: '3.5.30', cluster: '3.5.0' });
  });

  const ID = { 'X-Etcd-Cluster-ID': '1' };
  const bad: readonly (readonly [string, RequestListener])[] = [
    ['invalid JSON', responding('members', ID)],
    ['JSON that is not an array', responding('{}', ID)],
    ['no members', responding('[]', ID)],
    ['no cluster ID', responding(MEMBERS)],
    ['an invalid cluster ID', responding(MEMBERS, { 'X-Etcd-Cluster-ID': 'x' })],
    ['status 503', responding(MEMBERS, ID, 503)],
    ['a redirect', responding(MEMBERS, { ...ID, location: 'http://127.0.0.1:1/' }, 302)],
    [
      'a body larger than PEER_RESPONSE_BYTES_MAX',
      responding(MEMBERS + ' '.repeat(PEER_RESPONSE_BYTES_MAX), ID),
    ],
    ['no response', () => undefined],
    ['a truncated response', (_, response) => void response.write('[')],
    ['a broken connection', (request) => request.socket.destroy()],
  ];
  for (const [name, listener] of bad) {
    it(`${name} -> rejects`, () =>
      assert.rejects(withServer(listener, (remote, url) => remote.cluster(url, 200))));
  }

  it('a refused connection or an invalid URL -> rejects', async () => {
    const remote = new HttpRemoteCluster();
    await assert.rejects(remote.cluster('http://127.0.0.1:1', 1000), { code: 'ECONNREFUSED' });
    await assert.rejects(remote.cluster('nonsense', 1000));
  });
});
