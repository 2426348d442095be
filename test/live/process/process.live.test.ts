// run: with threads

/** The member process: startup, startup failures and shutdown. Does not need etcd. */

import assert from 'node:assert/strict';
import {
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  statSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { memoryMib } from '../../support/clients/bystander.ts';
import {
  encode,
  type GrpcClient,
  grpcClient,
  KV,
  openStream,
} from '../../support/clients/grpc-client.ts';
import { networkSkipReason } from '../../support/faults/switched-network.ts';
import { untilLogged } from '../../support/member-log.ts';
import {
  CONNECTION_THREADS,
  ETCD_TS,
  freePort,
  type MemberOptions,
  MemberProcess,
  type Place,
  type RunResult,
  run,
  temporaryFolder,
} from '../../support/processes.ts';
import { until } from '../../support/until.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text);

async function withMember(
  options: Pick<MemberOptions, 'flags' | 'place'>,
  use: (member: MemberProcess, client: GrpcClient) => Promise<void>,
): Promise<void> {
  const member = await MemberProcess.start({ kind: 'etcd-ts', ...options });
  const client = grpcClient(member.endpoint);
  try {
    await use(member, client);
  } finally {
    client.close();
    await member.dispose();
  }
}

/**
 * Anonymous memory: 59 MiB just after the start and 46 MiB at rest. A thread takes 24 MiB at first, and
 * 19 MiB at rest: V8 keeps the 8 MiB of its young generation (`presizeYoungGenerations`) resident.
 * Mapped files are left out, since how much of them is resident depends on the page cache.
 */
const REST_MIB_MAX = 50 + 20 * CONNECTION_THREADS;

interface LogLine {
  readonly level: string;
  readonly ts: string;
  readonly caller: string;
  readonly msg: string;
  readonly error?: string;
}

function logLines(log: string): LogLine[] {
  return log
    .split('\n')
    .filter((line) => line.startsWith('{'))
    .map((line) => JSON.parse(line) as LogLine);
}

/** Runs a member to its end; on any free peer port unless told. */
async function runMember(dataDir: string, clientUrl: string, peerUrl?: string): Promise<RunResult> {
  return run(process.execPath, [
    ETCD_TS,
    `--data-dir=${dataDir}`,
    `--listen-client-urls=${clientUrl}`,
    `--advertise-client-urls=${clientUrl}`,
    `--listen-peer-urls=${peerUrl ?? `http://127.0.0.1:${await freePort()}`}`,
  ]);
}

/** Restarts a stopped member that must refuse to start, and returns its last, fatal line. */
async function refusalOf(member: MemberProcess): Promise<LogLine> {
  member.spawn();
  const status = await member.exited;
  assert.equal(status, 1, member.log);
  const fatal = logLines(member.log).filter((line) => line.level === 'fatal');
  assert.equal(fatal.length, 1, `one fatal line:\n${member.log}`);
  return fatal[0] as LogLine;
}

function onlySegment(member: MemberProcess): string {
  const folder = join(member.dataDir, 'member', 'wal');
  const names = readdirSync(folder).filter((name) => name.endsWith('.wal'));
  assert.equal(names.length, 1);
  return join(folder, names[0] as string);
}

/** Where the zeros of the preallocated rest begin. */
function usedBytes(path: string): number {
  const content = readFileSync(path);
  let end = content.length;
  while (end > 0 && content[end - 1] === 0) end--;
  return end;
}

function flipByte(path: string, at: number): void {
  const file = openSync(path, 'r+');
  const byte = Buffer.alloc(1);
  readSync(file, byte, 0, 1, at);
  byte[0] = (byte[0] as number) ^ 0x10;
  writeSync(file, byte, 0, 1, at);
}

describe('process: a running member', () => {
  let member: MemberProcess;
  let client: GrpcClient;
  before(async () => {
    member = await MemberProcess.start({ kind: 'etcd-ts' });
    client = grpcClient(member.endpoint);
  });
  after(async () => {
    client.close();
    await member.dispose();
  });

  it('a fresh member: log lines, file modes and layout are etcd’s', async () => {
    const lines = logLines(member.log);
    assert.ok(lines.length > 3);
    for (const line of lines) {
      assert.match(line.ts, /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z$/);
      assert.ok(line.caller.length > 0 && line.msg.length > 0);
      assert.match(line.level, /^(debug|info|warn)$/);
    }
    const folder = join(member.dataDir, 'member');
    for (const path of [member.dataDir, folder, join(folder, 'wal'), join(folder, 'snap')]) {
      assert.equal(statSync(path).mode & 0o777, 0o700, path);
    }
    const segment = onlySegment(member);
    assert.match(segment, /0000000000000000-0000000000000000\.wal$/);
    assert.equal(statSync(segment).mode & 0o777, 0o600);
    assert.equal(statSync(segment).size, 64_000_000);
  });

  it('a busy client port -> one fatal line that names it, and nothing is written', async () => {
    const dataDir = join(temporaryFolder(), 'data');
    const url = `http://${member.endpoint}`;
    const result = await runMember(dataDir, url);
    assert.equal(result.code, 1);
    const fatal = logLines(result.stderr).filter((line) => line.level === 'fatal');
    assert.equal(fatal.length, 1);
    assert.match(JSON.stringify(fatal[0]), new RegExp(`${member.endpoint}.*already in use`));
    assert.ok(!existsSync(dataDir));
  });

  it('a busy peer port -> one fatal line that names it', async () => {
    const dataDir = join(temporaryFolder(), 'data');
    const url = `http://127.0.0.1:${await freePort()}`;
    const result = await runMember(dataDir, url, member.peerUrl);
    assert.equal(result.code, 1);
    const fatal = logLines(result.stderr).filter((line) => line.level === 'fatal');
    assert.match(JSON.stringify(fatal), new RegExp(`${member.peerUrl}: address already in use`));
    assert.ok(!existsSync(dataDir));
  });

  it('a second process on a data directory exits, and the first keeps serving', async () => {
    const url = `http://127.0.0.1:${await freePort()}`;
    const result = await runMember(member.dataDir, url);
    assert.equal(result.code, 1);
    const fatal = logLines(result.stderr).filter((line) => line.level === 'fatal');
    assert.equal(fatal.length, 1);
    assert.match(JSON.stringify(fatal[0]), /in use|locked/);
    await KV.put(client, bytes('still'), bytes('here'));
    assert.equal(await KV.get(client, bytes('still')), 'here');
  });

  for (const signal of ['SIGUSR1', 'SIGUSR2', 'SIGALRM'] as const) {
    it(`${signal} -> ignored, as by etcd`, async () => {
      member.signal(signal);
      await KV.put(client, bytes('k'), bytes(signal));
      assert.equal(await KV.get(client, bytes('k')), signal);
      assert.doesNotMatch(member.log, /debugger/i);
    });
  }
});

describe('process: start', () => {
  it('--wal-dir: the WAL is stored there, and a restart finds it', async () => {
    const walDir = join(temporaryFolder(), 'log');
    await withMember({ flags: [`--wal-dir=${walDir}`] }, async (member, client) => {
      await KV.put(client, bytes('k'), bytes('v'));
      assert.ok(readdirSync(walDir).some((name) => name.endsWith('.wal')));
      assert.ok(!existsSync(join(member.dataDir, 'member', 'wal')));
      await member.kill();
      await member.restart();
      const again = grpcClient(member.endpoint);
      assert.equal(await KV.get(again, bytes('k')), 'v');
      again.close();
    });
  });

  it('--wal-dir with unrelated files -> they are preserved', async () => {
    const walDir = temporaryFolder();
    writeFileSync(join(walDir, 'notes'), 'mine');
    await withMember({ flags: [`--wal-dir=${walDir}`] }, async (member) => {
      await member.stop();
      await member.restart();
      assert.equal(readFileSync(join(walDir, 'notes'), 'utf8'), 'mine');
    });
  });

  it('a stop timeout beyond the range of a timer -> the stop still writes member/snap/db', async () => {
    await withMember({ flags: ['--write-db-at-stop-timeout=8760h'] }, async (member) => {
      await member.stop();
      assert.ok(existsSync(join(member.dataDir, 'member', 'snap', 'db')));
    });
  });

  it('a data directory that cannot be made -> one fatal line that names it', async () => {
    const folder = temporaryFolder();
    writeFileSync(join(folder, 'file'), '');
    const url = `http://127.0.0.1:${await freePort()}`;
    const result = await runMember(join(folder, 'file', 'data'), url);
    assert.equal(result.code, 1);
    const fatal = logLines(result.stderr).filter((line) => line.level === 'fatal');
    assert.equal(fatal.length, 1);
    assert.match(JSON.stringify(fatal[0]), /file/);
  });

  it('a corrupt etcd database -> startup fails, names it and leaves it unchanged', async () => {
    const folder = temporaryFolder();
    mkdirSync(join(folder, 'member', 'snap'), { recursive: true });
    writeFileSync(join(folder, 'member', 'snap', 'db'), 'real');
    const url = `http://127.0.0.1:${await freePort()}`;
    const result = await runMember(folder, url);
    assert.equal(result.code, 1);
    assert.match(result.stderr, /member\/snap\/db: no valid meta page/);
    assert.equal(readFileSync(join(folder, 'member', 'snap', 'db'), 'utf8'), 'real');
    assert.ok(!existsSync(join(folder, 'member', 'wal')));
  });

  it('an idle member releases the memory that its startup used', {
    skip: process.platform !== 'linux',
  }, async () => {
    await withMember({}, async (member) => {
      await until(
        () => `${REST_MIB_MAX} MiB, not ${memoryMib(member)}`,
        () => memoryMib(member) <= REST_MIB_MAX,
      );
    });
  });
});

describe('process: corruption', () => {
  it('a bit flip in the WAL -> startup fails with file and offset, writes nothing', async () => {
    await withMember({}, async (member, client) => {
      for (let n = 0; n < 50; n++) await KV.put(client, bytes(`k${n}`), bytes('v'.repeat(100)));
      await member.kill();
      const segment = onlySegment(member);
      // In an entry's data: no checksum covers the padding between records.
      flipByte(segment, readFileSync(segment).indexOf('k25'));
      const damaged = readFileSync(segment);
      const fatal = await refusalOf(member);
      assert.match(JSON.stringify(fatal), /crc mismatch|unexpected|cannot be decoded|length/);
      assert.match(JSON.stringify(fatal), /0000000000000000-0000000000000000\.wal/);
      assert.ok(damaged.equals(readFileSync(segment)));
    });
  });

  it('a torn last record -> repaired, the original kept, everything before it served', async () => {
    await withMember({}, async (member, client) => {
      for (let n = 0; n < 20; n++) await KV.put(client, bytes(`k${n}`), bytes('v'));
      await member.kill();
      const segment = onlySegment(member);
      // An interrupted write: the last record was never acknowledged, so cut a made-up one.
      const used = usedBytes(segment);
      const file = openSync(segment, 'r+');
      const length = Buffer.alloc(8);
      length.writeBigInt64LE(4096n);
      writeSync(file, length, 0, 8, Math.ceil(used / 8) * 8);
      truncateSync(segment, Math.ceil(used / 8) * 8 + 100);
      await member.restart();
      assert.ok(existsSync(`${segment}.broken`));
      const again = grpcClient(member.endpoint);
      assert.equal(await KV.get(again, bytes('k19')), 'v');
      again.close();
    });
  });

  it('a backend without its WAL -> startup fails', async () => {
    await withMember({}, async (member, client) => {
      await KV.put(client, bytes('k'), bytes('v'));
      await member.stop();
      const folder = join(member.dataDir, 'member', 'wal');
      await run('mv', [folder, `${folder}.elsewhere`]);
      const fatal = await refusalOf(member);
      assert.match(JSON.stringify(fatal), /there is no WAL/);
    });
  });

  it('a WAL older than the backend -> startup fails rather than lose writes', async () => {
    await withMember({}, async (member, client) => {
      await KV.put(client, bytes('k'), bytes('v'));
      await member.stop();
      const folder = join(member.dataDir, 'member', 'wal');
      await run('cp', ['-r', folder, `${folder}.old`]);
      await member.restart();
      const again = grpcClient(member.endpoint);
      for (let n = 0; n < 100; n++) await KV.put(again, bytes(`k${n}`), bytes('v'));
      again.close();
      await member.stop();
      await run('mv', [folder, `${folder}.new`]);
      await run('mv', [`${folder}.old`, folder]);
      const fatal = await refusalOf(member);
      assert.match(
        JSON.stringify(fatal),
        /the backend has applied entry \d+, but the WAL ends at entry/,
      );
    });
  });
});

describe('process: stop', () => {
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    it(`${signal} under load with an open watch -> exits, and nothing is lost`, {
      timeout: 120_000,
    }, async () => {
      await withMember({}, async (member, client) => {
        const watch = openStream(client, '/etcdserverpb.Watch/Watch');
        watch.on('error', () => undefined);
        watch.write(encode('etcdserverpb.WatchRequest', { createRequest: { key: bytes('k') } }));
        let acknowledged = 0;
        const writing = (async () => {
          for (let n = 1; ; n++) {
            await KV.put(client, bytes('k'), bytes(String(n)));
            acknowledged = n;
          }
        })().catch(() => undefined);
        await until('some puts are acknowledged', () => acknowledged >= 50);
        member.signal(signal);
        await member.exited;
        await writing;
        await member.restart();
        const again = grpcClient(member.endpoint);
        assert.ok(Number(await KV.get(again, bytes('k'))) >= acknowledged);
        again.close();
      });
    });
  }

  it('idle clients exhaust file descriptors -> open and later calls succeed', async () => {
    const place: Place = { address: '127.0.0.1', command: ['prlimit', '--nofile=256'] };
    await withMember({ place }, async (member, client) => {
      await KV.put(client, bytes('k'), bytes('before'));
      const port = Number(member.endpoint.split(':')[1]);
      const idle = Array.from({ length: 300 }, () => connect(port, '127.0.0.1'));
      for (const socket of idle) socket.on('error', () => undefined);
      await untilLogged(member, 'too many open files');
      // The size of the state is measured every second, and what is written needs files.
      for (let at = 0; at < 30; at++) {
        await KV.put(client, bytes(`k${at}`), new Uint8Array(500_000));
        await sleep(100);
      }
      for (const socket of idle) socket.destroy();
      // It accepts connections again once it has seen those close.
      await member.untilServing();
    });
  });

  // As etcd: it is ended by the signal, for which the status is negative, or exits with a code.
  for (const [signal, code] of [
    ['SIGHUP', -1],
    ['SIGQUIT', 2],
  ] as const) {
    it(`${signal} -> the process exits`, async () => {
      await withMember({}, async (member) => {
        member.signal(signal);
        assert.equal(Math.max(await member.exited, -1), code);
        assert.equal(member.log.includes('SIGQUIT: quit\n'), signal === 'SIGQUIT');
      });
    });
  }

  it('SIGHUP under nohup -> keeps serving', async () => {
    const command = ['bash', '-c', 'nohup "$@"', 'bash'] as const;
    const place = { address: '127.0.0.1', command };
    const member = await MemberProcess.start({ kind: 'etcd-ts', place });
    const client = grpcClient(member.endpoint);
    try {
      member.signal('SIGHUP');
      await KV.put(client, bytes('k'), bytes('v'));
      assert.equal(await KV.get(client, bytes('k')), 'v');
    } finally {
      client.close();
      await member.dispose();
    }
  });

  it('the log begins with the settings and ends with "closed etcd server"', async () => {
    await withMember({}, async (member) => {
      await member.stop();
      const lines = logLines(member.log).map(({ msg }) => msg);
      assert.ok(lines.indexOf('starting an etcd server') < lines.indexOf('opened storage'));
      assert.equal(lines.at(-1), 'closed etcd server');
    });
  });

  it('a signal stops a member that runs as PID 1 and still waits for its cluster', {
    skip: networkSkipReason(),
  }, async () => {
    const member = await MemberProcess.launch({
      kind: 'etcd-ts',
      initialCluster: `default=http://127.0.0.1:2,other=http://127.0.0.1:1`,
      flags: ['--initial-advertise-peer-urls=http://127.0.0.1:2'],
      place: { address: '127.0.0.1', command: ['unshare', '--pid', '--fork', '--kill-child'] },
    });
    try {
      await untilLogged(member, 'this member has no data; waiting');
      const children = `/proc/${member.pid}/task/${member.pid}/children`;
      process.kill(Number(readFileSync(children, 'utf8')), 'SIGTERM');
      assert.equal(await member.exited, 143);
    } finally {
      await member.dispose();
    }
  });
});
