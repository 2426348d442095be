/** The restores by which an operator makes a member diverge. */
import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LiveCluster } from '../../support/live-cluster.ts';
import { type MemberProcess, realTool, run } from '../../support/processes.ts';
import { comes, ctl, page } from '../../support/self-healing.ts';

export type Three = [MemberProcess, MemberProcess, MemberProcess];

export const OUTVOTED =
  /^503 .*\[-\]state failed: this member's state differs from that of a quorum/s;

export async function saveSnapshot(from: MemberProcess): Promise<string> {
  const file = join(from.folder, 'snapshot.db');
  assert.match(await ctl(from, 'snapshot', 'save', file), /Snapshot saved/);
  return file;
}

/** Restores a stopped member with the flags that it has always had. */
export async function restore({ members }: LiveCluster, member: MemberProcess, file: string) {
  rmSync(member.dataDir, { recursive: true });
  const { code, stderr } = await run(realTool('etcdutl') ?? 'etcdutl', [
    'snapshot',
    'restore',
    file,
    `--data-dir=${member.dataDir}`,
    `--name=m${members.indexOf(member)}`,
    `--initial-advertise-peer-urls=${member.peerUrl}`,
    `--initial-cluster=${members.map(({ peerUrl }, at) => `m${at}=${peerUrl}`).join()}`,
  ]);
  assert.equal(code, 0, stderr);
}

export async function restoreAll(cluster: LiveCluster, file: string): Promise<void> {
  await Promise.all(cluster.members.map((member) => member.kill()));
  for (const member of cluster.members) await restore(cluster, member, file);
  await Promise.all(cluster.members.map((member) => member.restart()));
}

/** Restores m0 alone, and leaves it stopped. A new leader knows nothing of its previous log. */
export async function restoreAlone(cluster: LiveCluster): Promise<Three> {
  const [restored, b, c] = cluster.members as Three;
  await cluster.moveLeader(restored);
  await ctl(b, 'put', 'k', 'v');
  await restored.kill();
  await restore(cluster, restored, await saveSnapshot(b));
  return [restored, b, c];
}

export const STARTED_INTO_TIE = /^503 .*\[-\]state failed: .*no quorum has decided/s;

/** Restarts a member that has started into a tie as one that was serving in it, which 0.12.0 always was. */
export async function serveInTie(member: MemberProcess): Promise<void> {
  await comes(STARTED_INTO_TIE, () => page(member, '/readyz'));
  await member.stop();
  const path = join(member.dataDir, 'member/provenance.json');
  const record = JSON.parse(readFileSync(path, 'utf8')) as object;
  writeFileSync(path, JSON.stringify({ ...record, hasStartedIntoTie: undefined }));
  await member.restart();
}

export async function modRevision(member: MemberProcess): Promise<string | undefined> {
  return /"mod_revision":(\d+)/.exec(await ctl(member, 'get', 'k', '-w', 'json'))?.[1];
}
