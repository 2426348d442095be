/** The console names the cause of a fault: an expired certificate, or a noisy client. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ConsoleMember } from '../support/console/console-member.ts';
import { Visitor } from '../support/console/visitor.ts';
import { call, grpcClient } from '../support/grpc-client.ts';
import { freePort, MemberProcess } from '../support/processes.ts';
import { Authority } from '../support/tls/certificates.ts';
import { TlsFiles } from '../support/tls/tls-files.ts';

describe('the console names causes', () => {
  it('the peer certificate expires -> named with the failing connections, until it is renewed', async (t) => {
    const [files, authority] = [new TlsFiles(), await Authority.make('ca')];
    t.after(() => files.remove());
    const issue = async (days: number): Promise<void> =>
      files.writePair(
        await authority.sign({
          commonName: 'peer',
          ips: ['127.0.0.1'],
          usages: ['server', 'client'],
          validDays: [-2, days],
        }),
      );
    await issue(10);
    files.write(files.caFile, authority.certificate);
    const flags = [
      `--peer-cert-file=${files.certFile}`,
      `--peer-key-file=${files.keyFile}`,
      `--peer-trusted-ca-file=${files.caFile}`,
    ];
    const ports = [await freePort(), await freePort()] as const;
    const initialCluster = ports.map((port, at) => `m${at + 1}=https://127.0.0.1:${port}`).join();
    const common = { kind: 'etcd-ts', peerScheme: 'https', initialCluster } as const;
    const [member, other] = await Promise.all([
      ConsoleMember.start(t, flags, { ...common, peerPort: ports[0] }),
      MemberProcess.start({ ...common, flags, name: 'm2', peerPort: ports[1] }),
    ]);
    t.after(() => other.dispose());
    assert.match(other.log, /"a certificate expires soon","use":"peer-cert"/);
    const metrics = await (await fetch(`http://${other.endpoint}/metrics`)).text();
    for (const [use, days] of [
      ['peer-cert', 10],
      ['peer-trusted-ca', 1],
    ] as const) {
      const line = new RegExp(`^etcd_ts_certificate_expiry_timestamp_seconds.*"${use}"} (.+)`, 'm');
      const seconds = Number(line.exec(metrics)?.[1]) - Date.now() / 1000;
      assert.equal(Math.round(seconds / 86_400), days);
    }
    await Visitor.visit(t, member, async (v) => {
      await v.open('cluster');
      await v.sees('A certificate of m2 expires on');
      await issue(-1);
      await v.sees('A certificate of m1 expired on');
      await v.sees('New connections to m2 fail');
      await v.sees(/m2: .*certificate has expired/);
      await v.seesNo('cannot reach a quorum');
      await v.seesNo('etcd (no statistics)');
      await member.api('kv/put', { key: 'k', value: 'v' });
      await issue(400);
      await v.seesNo('New connections to m2 fail');
      await v.seesNo('expired on');
      await other.kill();
      await v.sees(/m2: .*ECONNREFUSED/);
    });
  });

  it('a slow read on another member -> listed with its client and key range, but no value', async (t) => {
    const flags = ['--warning-apply-duration=1ns', '--warning-unary-request-duration=1ns'];
    const [member, other] = await ConsoleMember.startThree(t, [...flags, '--connection-threads=1']);
    const client = grpcClient(other.endpoint);
    t.after(() => client.close());
    const [key, rangeEnd, value] = ['/noisy/', '/noisy0', 'secret'].map((one) => Buffer.from(one));
    await call(client, '/etcdserverpb.KV/Put', { key, value });
    await call(client, '/etcdserverpb.KV/Range', { key, rangeEnd });
    await Visitor.visit(t, member, async (v) => {
      await v.open('cluster');
      const row = v.page.getByRole('row').filter({ hasText: 'range_end:"/noisy0"' });
      assert.match(await row.innerText(), /m2\s+127\.0\.0\.1:\d+\s+Range key:"\/noisy\/"/);
      await v.sees(/Put key:"\/noisy\/"/);
      await v.seesNo('secret');
      await v.seesNo('Session');
      await v.isAccessible();
    });
  });
});
