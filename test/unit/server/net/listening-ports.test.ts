import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type ClientHttp2Session, connect } from 'node:http2';
import { describe, it } from 'node:test';
import { listenPoints } from '../../../../src/member/config/listen-points.ts';
import { parseMemberUrl } from '../../../../src/member/config/member-url.ts';
import { originOf } from '../../../../src/server/net/connection-origin.ts';
import {
  http2Options,
  type ListeningPort,
  ListeningPorts,
} from '../../../../src/server/net/listening-ports.ts';
import { ServerTls } from '../../../../src/server/net/tls/server-tls.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';
import { alice, as, authority, server } from '../../../support/tls/secured-listener.ts';
import { TlsFiles } from '../../../support/tls/tls-files.ts';

const FLAGS = {
  maxConcurrentStreams: 7,
  grpcKeepaliveMinTimeMs: 1000,
  grpcKeepaliveIntervalMs: 60_000,
  grpcKeepaliveTimeoutMs: 3000,
};

function portOf({ addresses: [address] }: ListeningPort): number {
  return typeof address === 'object' ? address.port : 0;
}

async function fetchBody(session: ClientHttp2Session): Promise<string> {
  let reply = '';
  const stream = session.request({ ':path': '/' });
  stream.on('data', (chunk: Buffer) => {
    reply += chunk.toString();
  });
  await once(stream, 'end');
  return reply;
}

describe('ListeningPorts', () => {
  it('a certificate CN identifies a user on a client port, not on a peer port', async () => {
    const files = new TlsFiles();
    files.writePair(server);
    files.write(files.caFile, authority.certificate);
    const log = new RecordingLogger();
    const ports = new ListeningPorts(FLAGS, log);
    const names: string[] = [];
    for (const callers of ['client', 'peer'] as const) {
      const port = await ports.open({
        points: listenPoints([parseMemberUrl('https://127.0.0.1:0')], []),
        tls: await ServerTls.open(files.mutual(), log),
        callers,
      });
      port.serve({
        http: createServer(({ socket }, response) => {
          response.end(String(originOf(socket).clientCommonName));
        }),
      });
      const options = { ca: authority.certificate, ...as(alice) };
      const session = connect(`https://127.0.0.1:${portOf(port)}`, options);
      names.push(await fetchBody(session));
      session.close();
    }
    await ports.close(1000);
    files.remove();
    assert.deepEqual(names, ['alice', 'undefined']);
  });

  it('an address in use -> ListenError; ports opened earlier keep working', async () => {
    const ports = new ListeningPorts(FLAGS, new RecordingLogger());
    const open = (port: number): Promise<ListeningPort> => {
      const url = parseMemberUrl(`http://127.0.0.1:${port}`);
      return ports.open({ points: listenPoints([url], []), tls: undefined });
    };
    const first = await open(0);
    await assert.rejects(open(portOf(first)), { code: 'LISTEN_ADDRESS_IN_USE' });
    first.serve({ http: createServer((_request, response) => response.end('here')) });
    const reply = await fetch(`http://127.0.0.1:${portOf(first)}`);
    assert.equal(await reply.text(), 'here');
    await ports.close(0);
    await assert.rejects(fetch(`http://127.0.0.1:${portOf(first)}`));
  });
});

describe('http2Options', () => {
  it('non-zero flags are passed through', () => {
    assert.deepEqual(http2Options(FLAGS), {
      maxConcurrentStreams: 7,
      pingMinIntervalMs: 1000,
      keepaliveIntervalMs: 60_000,
      keepaliveTimeoutMs: 3000,
    });
  });

  it("grpcKeepaliveMinTimeMs 0 -> grpc-go's default", () => {
    assert.equal(http2Options({ ...FLAGS, grpcKeepaliveMinTimeMs: 0 }).pingMinIntervalMs, 300_000);
  });

  for (const zero of ['grpcKeepaliveIntervalMs', 'grpcKeepaliveTimeoutMs'] as const) {
    it(`${zero} 0 -> both interval and timeout use their defaults`, () => {
      const { keepaliveIntervalMs, keepaliveTimeoutMs } = http2Options({ ...FLAGS, [zero]: 0 });
      assert.deepEqual([keepaliveIntervalMs, keepaliveTimeoutMs], [7_200_000, 20_000]);
    });
  }
});
