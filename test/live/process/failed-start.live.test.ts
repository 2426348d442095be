/** Makes each startup phase fail, in this process, and checks for leaked resources and files. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Server } from '../../../src/daemon/server.ts';
import { memberId } from '../../../src/member/cluster/ids.ts';
import { emptyReport } from '../../../src/member/first-start/empty-report.ts';
import { WalMetadata } from '../../../src/pb/index.ts';
import { startingMemberHandler } from '../../../src/server/peer/serve/starting-member.ts';
import { NodeFileSystem } from '../../../src/server/platform/files/node-file-system.ts';
import { makeLogger } from '../../../src/server/platform/logging/logger.ts';
import { createWal } from '../../../src/wal/index.ts';
import { load } from '../../support/config-sources.ts';
import { assertReleased, processResources } from '../../support/process-resources.ts';
import { freePort, temporaryFolder } from '../../support/processes.ts';
import { until } from '../../support/until.ts';

const root = temporaryFolder();
const [client, peer, absent] = [await freePort(), await freePort(), await freePort()];
const WITH_ABSENT_PEER = `--initial-cluster=a=http://127.0.0.1:${peer},b=http://127.0.0.1:${absent}`;
let directories = 0;

function newDirectory(): string {
  return join(root, String(++directories));
}

/** `abortAt` is the log message at which the start is aborted. */
async function start(dataDir: string, flags: readonly string[] = [], abortAt?: string) {
  const { config } = await load({
    argv: [
      '--name=a',
      `--data-dir=${dataDir}`,
      `--listen-client-urls=http://127.0.0.1:${client}`,
      `--advertise-client-urls=http://127.0.0.1:${client}`,
      `--listen-peer-urls=http://127.0.0.1:${peer}`,
      `--initial-advertise-peer-urls=http://127.0.0.1:${peer}`,
      '--write-db-at-stop-timeout=0s',
      '--enable-v2',
      '--enable-pprof',
      ...flags,
    ],
  });
  const abort = new AbortController();
  const logger = makeLogger({ level: 'info', format: 'json' }, (line) => {
    if (abortAt !== undefined && line.includes(abortAt))
      abort.abort(new Error('aborted by the test'));
  });
  return Server.start(config, logger, { signal: abort.signal });
}

async function usedDirectory(): Promise<string> {
  const dataDir = newDirectory();
  await (await start(dataDir)).stop();
  return dataDir;
}

async function assertFailsCleanly(starting: () => Promise<Server>, error: RegExp): Promise<void> {
  await assert.rejects(starting, error);
  await assertReleased(idle);
}

let idle: ReturnType<typeof processResources>;

describe('START-I1 a start that fails leaves nothing open', () => {
  before(async () => {
    // Node keeps its thread pool and a few descriptors once they have been used.
    const server = await start(newDirectory());
    const { threads } = processResources();
    await server.stop();
    idle = await until('the WAL thread has exited', () => {
      const now = processResources();
      return (
        now.threads < threads &&
        !now.handles.some((kind) => kind !== 'Timeout') && { ...now, handles: [] }
      );
    });
  });

  after(() => rmSync(root, { recursive: true }));

  const early: readonly (readonly [string, readonly string[], RegExp, string?])[] = [
    ['prepare: a file is missing', [`--limits-file=${root}/none`], /--limits-file/],
    [
      'plan: no cluster to join',
      [WITH_ABSENT_PEER, '--initial-cluster-state=existing'],
      /cannot fetch cluster info/,
    ],
    [
      'plan: aborted before a peer responds',
      [WITH_ABSENT_PEER],
      /aborted by the test/,
      'has no data; waiting',
    ],
    [
      'plan: aborted while it waits for peers',
      [WITH_ABSENT_PEER, '--auto-rejoin'],
      /aborted by the test/,
      'has no data; waiting',
    ],
  ];
  for (const [title, flags, error, abortAt] of early) {
    it(`START-I2 ${title}`, async () => {
      const dataDir = newDirectory();
      await assertFailsCleanly(() => start(dataDir, flags, abortAt), error);
      assert.ok(!existsSync(dataDir));
    });
  }

  it('START-I2 listen: the client port is taken, after the peer port was bound', async () => {
    const dataDir = newDirectory();
    const other = createServer().listen(client, '127.0.0.1');
    await once(other, 'listening');
    await assertFailsCleanly(
      () => start(dataDir).finally(() => other.close()),
      /address already in use/,
    );
    assert.ok(!existsSync(dataDir));
  });

  it('storage: the backend has data, but the WAL is elsewhere', async () => {
    const dataDir = await usedDirectory();
    await assertFailsCleanly(
      () => start(dataDir, [`--wal-dir=${dataDir}/other`]),
      /there is no WAL/,
    );
    await (await start(dataDir)).stop();
  });

  it('storage: the WAL thread finds that an empty WAL belongs to another member', async () => {
    const dataDir = newDirectory();
    mkdirSync(`${dataDir}/member`, { recursive: true });
    const metadata = WalMetadata.encode({ nodeID: 1n, clusterID: 2n });
    createWal({ files: new NodeFileSystem(), directory: `${dataDir}/member/wal`, metadata });
    await assertFailsCleanly(() => start(dataDir), /the WAL belongs to member 1 /);
    assert.deepEqual(readdirSync(`${dataDir}/member/snap`), []);
  });

  it('member: a file is unreadable, before the member owns the storage', async () => {
    const dataDir = await usedDirectory();
    mkdirSync(`${dataDir}/member/provenance.json`);
    await assertFailsCleanly(() => start(dataDir), /provenance\.json/);
    rmSync(`${dataDir}/member/provenance.json`, { recursive: true });
    await (await start(dataDir)).stop();
  });

  writeFileSync(`${root}/empty`, '');
  const late: readonly (readonly [string, readonly string[], RegExp, string?])[] = [
    ['member: aborted while the state is read', [], /aborted by the test/, 'opened storage'],
    [
      'serve: the audit log cannot be opened',
      [
        `--audit-log-path=${root}/empty/audit`,
        '--enable-distributed-tracing',
        `--distributed-tracing-address=127.0.0.1:${absent}`,
      ],
      /ENOTDIR|EEXIST/,
    ],
    [
      'serve: the root password is invalid',
      [
        `--root-password-file=${root}/empty`,
        `--audit-log-path=${root}/audit`,
        `--backup-url=${root}/backup`,
      ],
      /the file is empty/,
    ],
  ];
  for (const [title, flags, error, abortAt] of late) {
    it(title, async () => {
      const dataDir = await usedDirectory();
      await assertFailsCleanly(() => start(dataDir, flags, abortAt), error);
      assert.deepEqual(readdirSync(`${dataDir}/member/snap`), ['v2-backup-is-not-supported.snap']);
      await (await start(dataDir)).stop();
    });
  }

  it('serve: aborted while it waits for a quorum', async () => {
    const dataDir = newDirectory();
    // A peer that has no data either lets the member bootstrap, but never votes.
    const report = emptyReport(memberId([`http://127.0.0.1:${absent}`], 'etcd-cluster'), {});
    const empty = createHttpServer(startingMemberHandler('report', () => report));
    await once(empty.listen(absent, '127.0.0.1'), 'listening');
    const starting = () =>
      start(dataDir, [WITH_ABSENT_PEER], 'raft role changed').finally(() => empty.close());
    await assertFailsCleanly(starting, /aborted by the test/);
  });

  it('serve: aborted while a connection thread starts', async () => {
    const starting = () =>
      start(newDirectory(), ['--connection-threads=1'], 'starting connection threads');
    await assertFailsCleanly(starting, /aborted by the test/);
  });
});
