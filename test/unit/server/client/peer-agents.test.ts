import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener, request } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import type { AddressInfo, Server, Socket } from 'node:net';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { connect, type TLSSocket } from 'node:tls';
import { parseMemberUrl } from '../../../../src/member/config/member-url.ts';
import { type DialTls, PeerAgents } from '../../../../src/server/client/peer-agents.ts';
import { PeerError } from '../../../../src/server/peer/peer-error.ts';
import { Authority } from '../../../support/tls/certificates.ts';

const authority = await Authority.make('ca');
const pair = await authority.signServer();
const trusting: DialTls = (to) => connect({ ...to, ca: authority.certificate });

interface Peer {
  readonly url: string;
  /** The connections that the server has accepted. */
  readonly connections: readonly Socket[];
  readonly server: Server;
}

async function peer(scheme: 'http' | 'https'): Promise<Peer> {
  const listener: RequestListener = (_request, response) => response.end('answer');
  const own = { cert: pair.certificate, key: pair.key };
  const server = scheme === 'http' ? createServer(listener) : createHttpsServer(own, listener);
  const connections: Socket[] = [];
  server.on('connection', (socket: Socket) => connections.push(socket));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  return { url: `${scheme}://127.0.0.1:${port}`, connections, server };
}

/** Makes a request, and resolves to the socket that carried the response. */
async function get(agents: PeerAgents, url: string): Promise<TLSSocket> {
  const outgoing = request({ ...agents.to(parseMemberUrl(url)), path: '/' }).end();
  const [incoming] = await once(outgoing, 'response');
  const { socket } = incoming;
  incoming.resume();
  await once(incoming, 'end');
  return socket;
}

describe('PeerAgents', () => {
  it('uses TLS for https URLs only', async () => {
    const [plain, secure] = [await peer('http'), await peer('https')];
    const agents = new PeerAgents(trusting);
    assert.equal((await get(agents, plain.url)).encrypted, undefined);
    assert.equal((await get(agents, secure.url)).encrypted, true);
    agents.destroy();
    for (const { server } of [plain, secure]) server.close();
  });

  it('makes a full TLS handshake per connection, and none for a pooled one', async () => {
    const { url, server, connections } = await peer('https');
    let dials = 0;
    const tls: DialTls = (to) => {
      dials++;
      return trusting(to);
    };
    const pooled = new PeerAgents(tls, { keepAlive: true });
    await get(pooled, url);
    await new Promise((resolve) => setImmediate(resolve));
    await get(pooled, url);
    assert.deepEqual([dials, connections.length], [1, 1]);
    pooled.destroy();
    const single = new PeerAgents(tls);
    // A resumed TLS session would skip certificate verification.
    for (let at = 0; at < 3; at++) {
      assert.equal((await get(single, url)).isSessionReused(), false);
    }
    assert.deepEqual([dials, connections.length], [4, 4]);
    server.close();
  });

  it('TLS-I1: checks the TLS files before it dials, and stays within maxSockets', async () => {
    const { url, server } = await peer('https');
    const events: string[] = [];
    const dial: DialTls = (to) => {
      events.push('dial');
      return trusting(to);
    };
    const refresh = (): Promise<void> => nextTurn().then(() => void events.push('checked'));
    const agents = new PeerAgents(Object.assign(dial, { refresh }), {
      keepAlive: true,
      maxSockets: 1,
    });
    await Promise.all([get(agents, url), get(agents, url)]);
    await nextTurn();
    await get(agents, url);
    assert.deepEqual(events, ['checked', 'dial', 'checked']);
    agents.destroy();
    server.close();
  });

  it('a request or its agent is destroyed during that check -> it fails without a dial', async () => {
    for (const which of ['outgoing', 'agents'] as const) {
      const agents = new PeerAgents(
        Object.assign(() => assert.fail('dialled'), { refresh: () => nextTurn() }),
      );
      const outgoing = request(agents.to(parseMemberUrl('https://127.0.0.1:1'))).end();
      const failed = assert.rejects(once(outgoing, 'response'), { code: 'ECONNRESET' });
      ({ outgoing, agents })[which].destroy();
      await failed;
    }
  });

  it('unusable TLS files fail the request without opening a connection', async () => {
    const { url, server, connections } = await peer('https');
    const failure = new PeerError('PEER_UNREACHABLE', 'no such file');
    const agents = new PeerAgents(() => {
      throw failure;
    });
    const outgoing = request({ ...agents.to(parseMemberUrl(url)), path: '/' });
    outgoing.end();
    const failures: unknown[] = [];
    outgoing.on('error', (error) => failures.push(error));
    await new Promise((resolve) => void outgoing.once('close', resolve));
    assert.deepEqual([failures, connections.length], [[failure], 0]);
    server.close();
  });
});
