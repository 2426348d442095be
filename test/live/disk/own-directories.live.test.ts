/**
 * Backward compatibility: opens data directories and a snapshot written by earlier releases, and
 * compares their content with what clients read at the time (`test/golden/own-directories`).
 */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, it } from 'node:test';
import {
  call,
  type Fields,
  type GrpcClient,
  grpcClient,
} from '../../support/clients/grpc-client.ts';
import { untilLogged } from '../../support/member-log.ts';
import { ETCD_TS, MemberProcess, run, temporaryFolder } from '../../support/processes.ts';
import { ROOT } from '../../support/project.ts';

const ARCHIVES = join(ROOT, 'test/golden/own-directories');
const ETCDUTL_TS = join(dirname(ETCD_TS), 'etcdutl-ts.js');

/** A state as `expected.json` has it. */
interface Expected {
  readonly revision: number;
  readonly hashKV: { readonly hash: number; readonly compact_revision: string };
  readonly clusterId?: string;
  readonly memberId?: string;
  readonly alarms: readonly { readonly alarm: string }[];
  readonly leases: readonly { readonly ID: string; readonly grantedTTL: string }[];
  readonly users: Readonly<Record<string, readonly string[]>>;
  readonly roles: Readonly<Record<string, readonly object[]>>;
  readonly keys: readonly Readonly<Record<string, string>>[];
}

function unpacked(archive: string): string {
  const folder = temporaryFolder();
  execFileSync('tar', ['-xzf', join(ARCHIVES, archive), '-C', folder]);
  return folder;
}

function expectedIn(folder: string): Readonly<Record<string, Expected>> {
  return JSON.parse(readFileSync(join(folder, 'expected.json'), 'utf8')) as Record<
    string,
    Expected
  >;
}

const ask = (client: GrpcClient, method: string, request: Fields = {}): Promise<Fields> =>
  call(client, `/etcdserverpb.${method}`, request);

async function read(client: GrpcClient): Promise<Omit<Expected, 'clusterId' | 'memberId'>> {
  const { hash, compactRevision, header } = await ask(client, 'Maintenance/HashKV');
  const { kvs } = await ask(client, 'KV/Range', { key: '\0', rangeEnd: '\0' });
  const { leases } = await ask(client, 'Lease/LeaseLeases');
  const { users } = await ask(client, 'Auth/UserList');
  const { roles } = await ask(client, 'Auth/RoleList');
  const { alarms } = await ask(client, 'Maintenance/Alarm', { action: 'GET' });
  const ids = ((leases ?? []) as { ID: string }[]).map(({ ID }) => ID).sort();
  return {
    revision: Number((header as Fields)['revision']),
    hashKV: { hash: Number(hash), compact_revision: String(compactRevision) },
    alarms: ((alarms ?? []) as { alarm: string }[]).map(({ alarm }) => ({ alarm })),
    leases: await Promise.all(
      ids.map(async (ID) => {
        const { grantedTTL } = await ask(client, 'Lease/LeaseTimeToLive', { ID });
        return { ID, grantedTTL: String(grantedTTL) };
      }),
    ),
    users: Object.fromEntries(
      await Promise.all(
        ((users ?? []) as string[]).map(async (name) => {
          const answer = await ask(client, 'Auth/UserGet', { name });
          return [name, ((answer['roles'] ?? []) as string[]).sort()] as const;
        }),
      ),
    ),
    roles: Object.fromEntries(
      await Promise.all(
        ((roles ?? []) as string[]).map(async (role) => {
          const { perm } = await ask(client, 'Auth/RoleGet', { role });
          return [role, (perm ?? []) as object[]] as const;
        }),
      ),
    ),
    keys: ((kvs ?? []) as { key: Uint8Array }[]).map(({ key }) => ({
      key: Buffer.from(key).toString('base64'),
    })),
  };
}

async function checkServed(member: MemberProcess, expected: Expected): Promise<void> {
  const client = grpcClient(member.endpoint);
  try {
    const found = await read(client);
    assert.equal(found.revision, expected.revision);
    // The hash is over all keys, values and revisions that are not compacted.
    assert.equal(found.hashKV.hash, expected.hashKV.hash);
    assert.equal(found.hashKV.compact_revision, expected.hashKV.compact_revision);
    assert.deepEqual(
      found.keys.map(({ key }) => key),
      expected.keys.map(({ key }) => key),
    );
    assert.deepEqual(
      found.leases,
      expected.leases.map(({ ID, grantedTTL }) => ({ ID, grantedTTL })),
    );
    assert.deepEqual(found.users, expected.users);
    const sizes = ({ roles }: Pick<Expected, 'roles'>) =>
      Object.entries(roles).map(([role, permissions]) => [role, permissions.length]);
    assert.deepEqual(sizes(found), sizes(expected));
    assert.deepEqual(
      found.alarms,
      expected.alarms.map(({ alarm }) => ({ alarm })),
    );
  } finally {
    client.close();
  }
}

for (const archive of readdirSync(ARCHIVES).filter((name) => name.endsWith('.tar.gz'))) {
  describe(`written by an earlier release: ${archive}`, () => {
    for (const how of ['clean', 'killed']) {
      it(`a ${how === 'clean' ? 'stopped' : how} member restarts with all its data`, async () => {
        const folder = unpacked(archive);
        const expected = expectedIn(folder)[how];
        assert.ok(expected !== undefined);
        renameSync(join(folder, how), join(folder, 'data'));
        // With the alarm of a full quota it is not healthy, but it serves.
        const member = await MemberProcess.launch({ kind: 'etcd-ts', folder, name: 'm1' });
        try {
          await untilLogged(member, 'ready to serve client requests');
          await checkServed(member, expected);
          const client = grpcClient(member.endpoint);
          const { header } = await ask(client, 'Maintenance/Status');
          client.close();
          const { clusterId, memberId } = header as Fields;
          assert.deepEqual([clusterId, memberId], [expected.clusterId, expected.memberId]);
        } finally {
          await member.dispose();
          rmSync(folder, { recursive: true, force: true });
        }
      });
    }

    it('a snapshot can be restored and served', async () => {
      const folder = unpacked(archive);
      const expected = expectedIn(folder)['backup.db'];
      assert.ok(expected !== undefined);
      const restore = ['snapshot', 'restore', join(folder, 'backup.db')];
      const data = `--data-dir=${join(folder, 'data')}`;
      const restored = await run(process.execPath, [ETCDUTL_TS, ...restore, data]);
      assert.equal(restored.code, 0, restored.stderr);
      const member = await MemberProcess.start({ kind: 'etcd-ts', folder });
      try {
        await checkServed(member, expected);
      } finally {
        await member.dispose();
        rmSync(folder, { recursive: true, force: true });
      }
    });
  });
}
