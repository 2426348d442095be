/** Behaviour common to all outgoing connections of a process, whichever module opens them. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { type AddressInfo, connect, createServer, type LookupFunction, Socket } from 'node:net';
import { describe, it, mock } from 'node:test';
import { ClusterClient } from '../../../../src/server/client/cluster-client.ts';
import { PeerAgents } from '../../../../src/server/client/peer-agents.ts';
import { parseMemberUrl } from '../../../../src/server/config/member-url.ts';
import {
  ADDRESS_TIMEOUT_MS,
  DIALLING,
  prepared,
  TCP_KEEPALIVE_MS,
} from '../../../../src/server/platform/dialling.ts';
import { realClock, realScheduler } from '../../../../src/server/platform/real-ports.ts';

/** Opens connections to `port` of this machine in every way that there is. */
const DIALLERS: Readonly<Record<string, (port: number) => () => void>> = {
  'http to peers': (port) => ask('http', port),
  'https to peers': (port) => ask('https', port),
  'gRPC to clusters': (port) => call('http', port),
  'gRPC with TLS': (port) => call('https', port),
};

function ask(scheme: string, port: number): () => void {
  const agents = new PeerAgents(undefined);
  const url = parseMemberUrl(`${scheme}://127.0.0.1:${port}`);
  const asked = request({ ...agents.to(url), path: '/' }).on('error', () => undefined);
  asked.end();
  return () => void asked.destroy();
}

function call(scheme: string, port: number): () => void {
  const options = { endpoints: [`${scheme}://127.0.0.1:${port}`], dialTimeoutMs: 5000 };
  const client = new ClusterClient(options, { clock: realClock, scheduler: realScheduler });
  client.call('/t.T/T', new Uint8Array()).catch(() => undefined);
  return () => client.close();
}

describe('dialling', () => {
  for (const [name, dial] of Object.entries(DIALLERS)) {
    it(`${name}: time for far addresses, and the system watches over the connection`, async () => {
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

  it('no address of a host answers -> the error says why for each', async () => {
    const closed = createServer();
    await once(closed.listen(0, '127.0.0.1'), 'listening');
    const { port } = closed.address() as AddressInfo;
    await new Promise((resolve) => void closed.close(resolve));
    const lookup: LookupFunction = (_name, _options, answered) => {
      const addresses = ['127.0.0.1', '127.0.0.2'];
      answered(
        null,
        addresses.map((address) => ({ address, family: 4 })),
      );
    };
    const socket = prepared(connect({ ...DIALLING, host: 'peer.example', port, lookup }));
    const [error] = (await once(socket, 'close').catch((thrown: unknown) => [thrown])) as [Error];
    assert.match(error.message, /ECONNREFUSED 127\.0\.0\.1:\d+; .*ECONNREFUSED 127\.0\.0\.2:\d+$/);
  });
});
