import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { describe, it } from 'node:test';
import { createServer, type TLSSocket } from 'node:tls';
import { clientDialTls } from '../../../../src/server/client/dial-tls.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';
import { Authority } from '../../../support/tls/certificates.ts';
import { TlsFiles } from '../../../support/tls/tls-files.ts';

const authority = await Authority.make('ca');
const { certificate: cert, key } = await authority.signServer();

describe('clientDialTls', () => {
  it('sends the host name or serverName as SNI, but never an IP address', async () => {
    const files = new TlsFiles();
    files.write(files.caFile, authority.certificate);
    const server = createServer({ cert, key });
    const serverNames: unknown[] = [];
    server.on('secureConnection', (socket: TLSSocket) => {
      serverNames.push(socket.servername);
      socket.on('error', () => undefined).end('x');
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as AddressInfo;
    const handshake = async (host: string, serverName: string): Promise<void> => {
      const client = { shown: undefined, trustedCaFile: files.caFile, verifiesServer: true };
      const dial = await clientDialTls({ ...client, serverName }, new RecordingLogger());
      const socket = dial({ host, port });
      await once(socket, 'data');
      socket.destroy();
    };
    await handshake('localhost', '');
    await handshake('127.0.0.1', '');
    await handshake('127.0.0.1', 'localhost');
    assert.deepEqual(serverNames, ['localhost', false, 'localhost']);
    server.close();
    files.remove();
  });
});
