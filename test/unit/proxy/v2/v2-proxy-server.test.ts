/** Tests a complete v2 proxy with TLS on both the client and the member side. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import { request, createServer as secureServer } from 'node:https';
import type { AddressInfo, Server } from 'node:net';
import { after, before, describe, it } from 'node:test';
import type { TLSSocket } from 'node:tls';
import { V2ProxyServer } from '../../../../src/proxy/v2/v2-proxy-server.ts';
import { makeLogger } from '../../../../src/server/platform/logging/logger.ts';
import { load } from '../../../support/config-sources.ts';
import { freePort } from '../../../support/processes.ts';
import { Authority, type Pair } from '../../../support/tls/certificates.ts';
import { TlsFiles } from '../../../support/tls/tls-files.ts';

const portOf = (server: Server): number => (server.address() as AddressInfo).port;

describe('V2ProxyServer with TLS', () => {
  const files = new TlsFiles();
  const servers: ReturnType<typeof createServer>[] = [];
  let authority: Authority;
  let proxyPair: Pair;

  before(async () => {
    authority = await Authority.make('authority');
    const usages = ['server', 'client'] as const;
    proxyPair = await authority.sign({ commonName: 'proxy', ips: ['127.0.0.1'], usages });
    files.writePair(proxyPair);
    files.write(files.caFile, authority.certificate);
  });
  after(() => {
    for (const server of servers) {
      server.close();
      server.closeAllConnections();
    }
    files.remove();
  });

  /** Starts a fake member whose server certificate is signed by `signer`; returns its peer URL. */
  async function member(signer: Authority): Promise<string> {
    const { certificate, key } = await signer.signServer();
    const credentials = { cert: certificate, key, ca: authority.certificate };
    const client = secureServer(
      { ...credentials, requestCert: true, rejectUnauthorized: true },
      (message, response) => {
        const { subject } = (message.socket as TLSSocket).getPeerCertificate();
        response.end(`hello ${String(subject.CN)}`);
      },
    );
    await once(client.listen(0, '127.0.0.1'), 'listening');
    const clientURLs = [`https://127.0.0.1:${portOf(client)}`];
    const peer = createServer((_, response) => {
      response.setHeader('X-Etcd-Cluster-Id', 'a');
      const peerURLs = [`http://127.0.0.1:${portOf(peer)}`];
      response.end(JSON.stringify([{ id: 1, peerURLs, name: 'm', clientURLs }]));
    });
    await once(peer.listen(0, '127.0.0.1'), 'listening');
    servers.push(client, peer);
    return `http://127.0.0.1:${portOf(peer)}`;
  }

  async function requestViaProxy(peerUrl: string): Promise<{ status: number; body: string }> {
    const port = await freePort();
    const dataDir = files.path('data');
    const { config } = await load({
      argv: [
        `--data-dir=${dataDir}`,
        '--proxy=on',
        `--initial-cluster=m=${peerUrl}`,
        `--listen-client-urls=https://127.0.0.1:${port}`,
        `--cert-file=${files.certFile}`,
        `--key-file=${files.keyFile}`,
        `--trusted-ca-file=${files.caFile}`,
      ],
    });
    const logger = makeLogger({ level: 'fatal', format: 'json' }, () => undefined);
    const proxy = await V2ProxyServer.start(config, logger);
    try {
      const { certificate: cert, key } = await authority.sign({ commonName: 'user' });
      const tls = { ca: authority.certificate, cert, key, agent: false };
      const message = request({ host: '127.0.0.1', port, path: '/v2/keys/a', ...tls });
      message.end();
      const [reply] = (await once(message, 'response')) as [IncomingMessage];
      let body = '';
      for await (const chunk of reply) body += String(chunk);
      assert.ok(existsSync(`${dataDir}/proxy/cluster`));
      return { status: reply.statusCode ?? 0, body };
    } finally {
      await proxy.stop();
    }
  }

  it('presents its server certificate to members as a client certificate', async () => {
    const reply = await requestViaProxy(await member(authority));
    assert.deepEqual(reply, { status: 200, body: 'hello proxy' });
    const saved = readFileSync(files.path('data/proxy/cluster'), 'utf8');
    assert.match(saved, /^\{"PeerURLs":\["http:/);
  });

  it('a member certificate from an untrusted CA -> 502', async () => {
    files.write(
      files.path('data/proxy/cluster'),
      JSON.stringify({ PeerURLs: [await member(await Authority.make('other'))] }),
    );
    const reply = await requestViaProxy('http://127.0.0.1:1');
    assert.equal(reply.status, 502);
  });
});
