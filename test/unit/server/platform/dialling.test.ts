/** Behaviour common to all outgoing connections of a process, whichever module opens them. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { type AddressInfo, connect, createServer, type LookupFunction, Socket } from 'node:net';
import { describe, it, mock } from 'node:test';
import { parseMemberUrl } from '../../../../src/member/config/member-url.ts';
import { ClusterClient } from '../../../../src/server/client/cluster-client.ts';
import { PeerAgents } from '../../../../src/server/client/peer-agents.ts';
import {
  ADDRESS_TIMEOUT_MS,
  DIALLING,
  dial,
  TCP_KEEPALIVE_MS,
} from '../../../../src/server/platform/dialling.ts';
import { realClock, realScheduler } from '../../../../src/server/platform/real-ports.ts';

/** Each kind of client: connects to a local `port`, and returns a function that disconnects. */
const DIALLERS: Readonly<Record<string, (port: number) => () => void>> = {
  'http to peers': (port) => sendRequest('http', port),
  'https to peers': (port) => sendRequest('https', port),
  'gRPC to clusters': (port) => call('http', port),
  'gRPC with TLS': (port) => call('https', port),
};

function sendRequest(scheme: string, port: number): () => void {
  const agents = new PeerAgents(undefined);
  const url = parseMemberUrl(`${scheme}://127.0.0.1:${port}`);
  const outgoing = request({ ...agents.to(url), path: '/' }).on('error', () => undefined);
  outgoing.end();
  return () => void outgoing.destroy();
}

function call(scheme: string, port: number): () => void {
  const options = { endpoints: [`${scheme}://127.0.0.1:${port}`], dialTimeoutMs: 5000 };
  const client = new ClusterClient(options, { clock: realClock, scheduler: realScheduler });
  client.call('/t.T/T', new Uint8Array()).catch(() => undefined);
  return () => client.close();
}

describe('dialling', () => {
  for (const [name, dial] of Object.entries(DIALLERS)) {
    it(`${name}: sets the per-address connect timeout and TCP keepalive`, async () => {
      const keepAlives = mock.method(Socket.prototype, 'setKeepAlive');
      const connects = mock.method(Socket.prototype, 'connect');
      const server = createServer((socket) => void socket.on('error', () => undefined));
      await once(server.listen(0, '127.0.0.1'), 'listening');
      const close = dial((server.address() as AddressInfo).port);
      const [accepted] = (await once(server, 'connection')) as [Socket];
      while (keepAlives.mock.callCount() === 0) await new Promise(setImmediate);
      assert.deepEqual(keepAlives.mock.calls[0]?.arguments, [true, TCP_KEEPALIVE_MS]);
      const [given] = (connects.mock.calls[0]?.arguments ?? []) as unknown[];
      const [options] = [given].flat() as { autoSelectFamilyAttemptTimeout?: number }[];
      assert.equal(options?.autoSelectFamilyAttemptTimeout, ADDRESS_TIMEOUT_MS);
      mock.restoreAll();
      close();
      accepted.destroy();
      server.close();
    });
  }

  it('all addresses of a host fail -> the error lists the cause for each', async () => {
    const closed = createServer();
    await once(closed.listen(0, '127.0.0.1'), 'listening');
    const { port } = closed.address() as AddressInfo;
    await new Promise((resolve) => void closed.close(resolve));
    const lookup: LookupFunction = (_name, _options, callback) => {
      const addresses = ['127.0.0.1', '127.0.0.2'];
      callback(
        null,
        addresses.map((address) => ({ address, family: 4 })),
      );
    };
    const socket = dial(() => connect({ ...DIALLING, host: 'peer.example', port, lookup }));
    const [error] = (await once(socket, 'close').catch((thrown: unknown) => [thrown])) as [Error];
    assert.match(error.message, /ECONNREFUSED 127\.0\.0\.1:\d+; .*ECONNREFUSED 127\.0\.0\.2:\d+$/);
  });
});
