import assert from 'node:assert/strict';
import { it } from 'node:test';
import { discoverEndpoints } from '../../../../src/server/client/discover-endpoints.ts';
import { RpcServer } from '../../../support/core/grpc/rpc-servers.ts';
import { FakeNames } from '../../../support/fakes/fake-names.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';
import { authority } from '../../../support/tls/secured-listener.ts';
import { TlsFiles } from '../../../support/tls/tls-files.ts';

it('SRV discovery keeps only endpoints with a certificate for the domain', async () => {
  const pairs = [
    await authority.sign({ commonName: 'm', dnsNames: ['a.example'], usages: ['server'] }),
    await authority.sign({ commonName: 'n', dnsNames: ['b.example'], usages: ['server'] }),
  ];
  const servers = await Promise.all(
    pairs.map(({ certificate: cert, key }) => RpcServer.start(new Map(), { tls: { cert, key } })),
  );
  const files = new TlsFiles();
  files.write(files.caFile, authority.certificate);
  const log = new RecordingLogger();
  try {
    const records = servers.map(({ port }) => ({ target: '127.0.0.1', port }));
    const names = new FakeNames({
      services: {
        'etcd-client-ssl-x.a.example': records,
        'etcd-client-x.a.example': [{ target: 'plain', port: 1 }],
      },
    });
    const discovery = { domain: 'a.example', serviceName: 'x', trustedCaFile: files.caFile };
    const ports = { names, logger: log };
    const verified = await discoverEndpoints({ ...discovery, isInsecure: false }, ports);
    assert.deepEqual(
      verified.map(({ url }) => url),
      [`https://${servers[0]?.endpoint}`],
    );
    const [warning = ''] = log.warnings;
    assert.match(
      warning,
      /failed to dial \(.*not a\.example.*\),"http:\/\/plain\.:1" is insecure$/,
    );
    const all = await discoverEndpoints({ ...discovery, isInsecure: true }, ports);
    assert.equal(all.length, 3);
  } finally {
    for (const server of servers) await server.kill();
    files.remove();
  }
});
