/** The console names the cause of a fault: an expired certificate, a noisy client, a hung disk, or diverged data. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { PRODUCT_VERSION } from '../../src/member/cluster/release.ts';
import { call, grpcClient } from '../support/clients/grpc-client.ts';
import { ConsoleMember } from '../support/console/console-member.ts';
import { Visitor } from '../support/console/visitor.ts';
import { FreezableDisk, freezableDiskSkipReason } from '../support/faults/freezable-disk.ts';
import { freePort, liveSkipReason, MemberProcess } from '../support/processes.ts';
import { comes, ctl, utl } from '../support/self-healing.ts';
import { Authority } from '../support/tls/certificates.ts';
import { TlsFiles } from '../support/tls/tls-files.ts';
import { until } from '../support/until.ts';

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
          validDays: [-100, days],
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

  it('a disk hangs -> its member is named, and no longer counts towards the fault tolerance', {
    skip: freezableDiskSkipReason(),
  }, async (t) => {
    const disk = new FreezableDisk();
    const [member] = await ConsoleMember.startThree(t, ['--leader-priority=-1'], {
      folder: disk.folder,
    }).finally(() => t.after(() => disk.dispose()));
    await Visitor.visit(t, member, async (v) => {
      await v.open('cluster');
      await v.role('row', new RegExp(`^m3 Up .* ${PRODUCT_VERSION}`)).waitFor();
      disk.freeze();
      try {
        // If m3 leads, writes fail until it has transferred leadership.
        await until('a write succeeds', () =>
          member.api('kv/put', { key: 'k' }).then(
            () => true,
            () => false,
          ),
        );
        await v.role('alert').getByText('m3 is stalled').waitFor();
        await v.sees('WAL has made no progress');
        await v.sees('One more failure stops all writes');
        await v.sees('not known to have synced recent writes: m3.');
        await v.role('row', /^m3 Not synced Follower priority -1 [1-9]/).waitFor();
        await v.isAccessible();
      } finally {
        disk.thaw();
      }
      await v.seesNo('One more failure');
      await v.seesNo('is stalled');
    });
  });

  it('a member is restored alone -> a tie names both sides, and a quorum only the diverged member', {
    skip: liveSkipReason('etcdctl'),
  }, async (t) => {
    const [member, second, third] = await ConsoleMember.startThree(t);
    const { members } = await member.call('Members', {});
    await member.api('kv/put', { key: 'k', value: 'v' });
    const file = join(third.folder, 'snapshot.db');
    assert.match(await ctl(member.process, 'snapshot', 'save', file), /Snapshot saved/);
    // The next leader knows nothing of the log that m3 had.
    await Promise.all([member.process, second, third].map((one) => one.kill()));
    rmSync(third.dataDir, { recursive: true });
    const restored = await utl(
      'snapshot',
      'restore',
      file,
      '--name=m3',
      `--data-dir=${third.dataDir}`,
      `--initial-advertise-peer-urls=${third.peerUrl}`,
      `--initial-cluster=${members.map(({ name, peerUrls }) => `${name}=${peerUrls.join()}`).join()}`,
    );
    assert.match(restored, /^0 /);
    for (const one of [member.process, third]) one.spawn();
    await comes(/started into a tie/, () => member.process.log);
    await Visitor.visit(t, member, async (v) => {
      await v.open('cluster');
      await v.role('alert').getByText('Members have different data: m1, m3').waitFor();
      await v.seesNo('is repairing');
      await second.restart();
      await v.role('alert').getByText('The data of m3 differs from that of a quorum').waitFor();
      await v.seesNo('Members have different data');
      await v.seesNo('is repairing');
    });
  });

  it('members of other releases -> an unknown condition and their version are shown', async (t) => {
    await Visitor.visit(t, await ConsoleMember.start(t), async (v) => {
      await v.page.route(/console\/members/i, async (route) => {
        const { members, ...rest } = (await (await route.fetch()).json()) as {
          members: { facts: object }[];
        };
        const conditions = [{ name: 'future', text: 'the text of the server', is_error: true }];
        const changed = members.map((one) => ({
          ...one,
          facts: { ...one.facts, conditions, product_version: '9.8.7' },
        }));
        await route.fulfill({ json: { ...rest, members: changed } });
      });
      await v.open('cluster');
      await v.role('alert').getByText('m1 reports the condition “future”').waitFor();
      await v.sees('the text of the server');
      await v.sees('9.8.7');
    });
  });
});
