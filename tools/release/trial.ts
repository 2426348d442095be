/** Runs a new executable once, so that no archive is made of one that cannot serve. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { request } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { messageOf } from '../../src/base/error-text.ts';
import { commandLine, NATIVE, type Target } from './target.ts';

const TIMEOUT_MS = 300_000;
/** Unix sockets in the working directory, so that no port has to be free. */
const SOCKETS = { client: 'client:0', peer: 'peer:0' };

/**
 * Starts `etcd` of `directory`, writes a key, stops it, and has `etcdutl` read the database. That
 * loads the native addons and starts worker threads. Uses `scratch` as working directory.
 */
export async function tryRelease(
  directory: string,
  scratch: string,
  target: Target = NATIVE,
): Promise<void> {
  const options = { cwd: scratch, env: {}, timeout: TIMEOUT_MS, killSignal: 'SIGKILL' } as const;
  const flags = [
    '--data-dir=trial',
    '--connection-threads=1',
    `--initial-cluster=default=unix://${SOCKETS.peer}`,
    ...['listen-client', 'advertise-client'].map((one) => `--${one}-urls=unix://${SOCKETS.client}`),
    ...['listen-peer', 'initial-advertise-peer'].map(
      (one) => `--${one}-urls=unix://${SOCKETS.peer}`,
    ),
  ];
  const member = spawn(...commandLine(target, join(directory, 'etcd'), ...flags), options);
  const closed = once(member, 'close');
  let log = '';
  try {
    await new Promise<void>((resolve, reject) => {
      member.stderr.on('data', (chunk) => {
        log += chunk;
        if (log.includes('ready to serve client requests')) resolve();
      });
      closed.then(() => reject(new Error('it exited before it served clients')), reject);
    });
    await put(join(scratch, SOCKETS.client));
    member.kill('SIGTERM');
    await closed;
    const status = ['snapshot', 'status', '--write-out=json', 'trial/member/snap/db'];
    const output = String(
      execFileSync(...commandLine(target, join(directory, 'etcdutl'), ...status), options),
    );
    if (!output.includes('"revision":2,')) throw new Error(`the write is missing: ${output}`);
  } catch (error) {
    member.kill('SIGKILL');
    await Promise.allSettled([closed]);
    throw new Error(`the executable does not work: ${messageOf(error)}\n${log}`, { cause: error });
  }
}

function put(socketPath: string): Promise<void> {
  return new Promise((resolve, reject) => {
    request({ socketPath, path: '/v3/kv/put', method: 'POST', agent: false }, (response) => {
      text(response).then(
        (body) => (response.statusCode === 200 ? resolve() : reject(new Error(body))),
        reject,
      );
    })
      .on('error', reject)
      .end('{"key":"aw=="}');
  });
}
