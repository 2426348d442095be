/** `--leader-priority`, set by a reload. */
import assert from 'node:assert/strict';
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { defined } from '../../../src/base/assert.ts';
import { CountingClients } from '../../support/clients/counting-clients.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { freePort, MemberProcess, temporaryFolder } from '../../support/processes.ts';
import { comes, page } from '../../support/self-healing.ts';

const urlOf = (port: number): string => `http://127.0.0.1:${port}`;

async function startMember(peerUrls: readonly string[], at: number) {
  const folder = temporaryFolder();
  const file = join(folder, 'etcd.yml');
  const clientPort = await freePort();
  const settings = {
    name: `m${at}`,
    'data-dir': join(folder, 'data'),
    'listen-client-urls': urlOf(clientPort),
    'advertise-client-urls': urlOf(clientPort),
    'listen-peer-urls': peerUrls[at],
    'initial-advertise-peer-urls': peerUrls[at],
    'initial-cluster': peerUrls.map((url, index) => `m${index}=${url}`).join(),
    'auto-reload': true,
  };
  const setPriority = (priority: number): void => {
    writeFileSync(`${file}.next`, JSON.stringify({ ...settings, 'leader-priority': priority }));
    renameSync(`${file}.next`, file);
  };
  setPriority(0);
  const flags = [`--config-file=${file}`];
  const member = await MemberProcess.launch({ kind: 'etcd-ts', folder, clientPort, flags });
  return { member, setPriority };
}

describe('--leader-priority', () => {
  it('leadership moves without a failed call; move-leader causes a hold, and a stop none', async (t) => {
    const peerUrls = [await freePort(), await freePort(), await freePort()].map(urlOf);
    const started = await Promise.all(peerUrls.map((_, at) => startMember(peerUrls, at)));
    const cluster = new LiveCluster();
    cluster.members.push(...started.map(({ member }) => member));
    t.after(() => cluster.dispose());
    await Promise.all(cluster.members.map((member) => member.untilServing()));
    const first = await cluster.leader();
    const { member: preferred, setPriority } = defined(
      started.find(({ member }) => member !== first),
      'a follower',
    );
    const shows = (member: MemberProcess, line: RegExp) =>
      comes(line, () => page(member, '/metrics'));

    const load = new CountingClients();
    await load.during(
      cluster.members.map((member) => cluster.client(member)),
      () => {
        setPriority(2);
        return shows(first, /^etcd_ts_leader_priority_transfers_total\{result="completed"\} 1$/m);
      },
    );
    assert.ok((await cluster.leader()) === preferred);
    await load.checkVersions(cluster.client(preferred));
    await shows(preferred, /^etcd_ts_leader_priority 2$/m);
    assert.match(first.log, /transferring leadership to a voter with a higher priority/);
    assert.doesNotMatch(preferred.log, /need a restart/);

    await cluster.moveLeader(first);
    await shows(first, /^etcd_ts_leader_priority_state\{state="held"\} 1$/m);
    await cluster.moveLeader(preferred);
    await preferred.stop();
    const next = await cluster.leader(cluster.members.filter((member) => member !== preferred));
    await shows(next, /^etcd_ts_leader_priority_state\{state="backoff"\} 1$/m);
  });
});
