/** Bootstrap from DNS SRV records (`--discovery-srv`). */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { it } from 'node:test';
import { Server } from '../../../src/daemon/server.ts';
import { dnsNames } from '../../../src/server/platform/dns/dns-resolver.ts';
import { makeLogger } from '../../../src/server/platform/logging/logger.ts';
import { call, type Fields, grpcClient } from '../../support/clients/grpc-client.ts';
import { load } from '../../support/config-sources.ts';
import { DnsServer } from '../../support/fakes/dns-server.ts';
import { freePort, temporaryFolder } from '../../support/processes.ts';

it('two members bootstrap a cluster from SRV records', async () => {
  const ports = [await freePort(), await freePort()];
  const records = ports.map((port) => ({ target: 'localhost.', port }));
  const dns = await DnsServer.start({ services: { 'etcd-server-x.a.example': records } });
  const folder = temporaryFolder();
  const client = await freePort();
  const members = await Promise.all(
    ports.map(async (port, at) => {
      const url = at === 0 ? `http://127.0.0.1:${client}` : 'http://127.0.0.1:0';
      const { config } = await load({
        argv: [
          `--name=m${at}`,
          `--data-dir=${folder}/${at}`,
          '--discovery-srv=a.example',
          '--discovery-srv-name=x',
          `--initial-advertise-peer-urls=http://localhost:${port}`,
          `--listen-peer-urls=http://127.0.0.1:${port}`,
          `--listen-client-urls=${url}`,
          `--advertise-client-urls=${url}`,
        ],
      });
      const logger = makeLogger({ level: 'error', format: 'json' }, () => undefined);
      return Server.start(config, logger, { names: dnsNames([dns.address]) });
    }),
  );
  const asking = grpcClient(`127.0.0.1:${client}`);
  try {
    const answer = await call(asking, '/etcdserverpb.Cluster/MemberList', {});
    const found = (answer['members'] as Fields[]).map(
      ({ name, peerURLs }) => `${String(name)} ${(peerURLs as string[]).join()}`,
    );
    assert.deepEqual(
      found.sort(),
      ports.map((port, at) => `m${at} http://localhost:${port}`),
    );
  } finally {
    asking.close();
    await Promise.all(members.map((member) => member.stop()));
    dns.close();
    rmSync(folder, { recursive: true, force: true });
  }
});

it('an unknown DNS name -> the same error message as in Go', async () => {
  const dns = await DnsServer.start({ hosts: { 'a.example': '10.0.0.1' } });
  const names = dnsNames([dns.address]);
  await assert.rejects(names.services('etcd-server', 'a.example'), {
    message: 'lookup _etcd-server._tcp.a.example: no such host',
  });
  dns.close();
});
