/** Third-party clients with their default limits, as processes that watch `k/` and print what they get. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { run } from '../processes.ts';
import { until } from '../until.ts';
import { PYTHON } from './python-client.ts';

/** It reconnects by itself, and resumes after the revision in the last header. */
const ETCD3 = `
const { Etcd3 } = require('etcd3');
const [start, ...hosts] = process.argv.slice(1);
const watcher = new Etcd3({ hosts }).watch().prefix('k/').withPreviousKV().startRevision(start).watcher();
watcher.on('connected', () => console.log('connected'));
watcher.on('data', ({ events }) => events.forEach(({ kv }) => console.log(kv.mod_revision)));
watcher.on('disconnected', (error) => console.error(error.message));
watcher.on('error', (error) => { throw error; });
`;

/** Resumes after the revision in the last header: on the next endpoint, or after every response. */
const GRPCIO = `
import itertools, sys, grpc

mode, start, endpoints = sys.argv[1], int(sys.argv[2]), sys.argv[3:]

def varint(data, at):
    value = shift = 0
    while True:
        value, shift, at = value | (data[at] & 127) << shift, shift + 7, at + 1
        if data[at - 1] < 128:
            return value, at

def fields(data):
    found, at = {}, 0
    while at < len(data):
        tag, at = varint(data, at)
        value, at = varint(data, at)
        if tag & 7 == 2:
            value, at = data[at:at + value], at + value
        found.setdefault(tag >> 3, []).append(value)
    return found

def encoded(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + encoded(number >> 7)

for endpoint in itertools.cycle(endpoints):
    create = b'\\x0a\\x02k/\\x12\\x02k0\\x18' + encoded(start) + b'\\x30\\x01'
    with grpc.insecure_channel(endpoint) as channel:
        watch = channel.stream_stream('/etcdserverpb.Watch/Watch')
        try:
            for response in map(fields, watch(iter([b'\\x0a' + encoded(len(create)) + create]))):
                if 4 in response:
                    sys.exit('the watch was cancelled')
                if 3 in response:
                    print('connected', flush=True)
                    continue
                for event in response.get(11, []):
                    print(fields(fields(event)[2][0])[3][0], flush=True)
                start = fields(response[1][0])[3][0] + 1
                if mode == 'hopping':
                    break
        except grpc.RpcError as error:
            if error.code() != grpc.StatusCode.UNAVAILABLE:
                raise
`;

export async function installEtcd3(folder: string): Promise<void> {
  const flags = ['--no-audit', '--no-fund', '--prefer-offline', '--ignore-scripts'];
  const { code, stderr } = await run(
    'npm',
    ['install', '--prefix', folder, ...flags, 'etcd3@1.1.2'],
    { timeoutMs: 300_000 },
  );
  assert.equal(code, 0, stderr);
}

export class WatchingClient {
  /** How often its watch was created. */
  connections = 0;
  readonly #revisions: number[] = [];
  readonly #start: number;
  readonly #child: ChildProcess;
  #errors = '';

  private constructor(start: number, [command, ...args]: [string, ...string[]], cwd?: string) {
    this.#start = start;
    const child = spawn(command, args, { cwd, stdio: ['ignore', 'pipe', 'pipe'] });
    child.stderr.on('data', (chunk: Buffer) => void (this.#errors += chunk.toString()));
    createInterface(child.stdout).on('line', (line) => {
      if (line === 'connected') this.connections++;
      else this.#revisions.push(Number(line));
    });
    this.#child = child;
  }

  /** `folder` is that of {@link installEtcd3}. */
  static etcd3(folder: string, start: number, endpoints: readonly string[]): WatchingClient {
    return new WatchingClient(
      start,
      [process.execPath, '-e', ETCD3, `${start}`, ...endpoints],
      folder,
    );
  }

  static python(
    mode: 'steady' | 'hopping',
    start: number,
    endpoints: readonly string[],
  ): WatchingClient {
    return new WatchingClient(start, [PYTHON, '-c', GRPCIO, mode, `${start}`, ...endpoints]);
  }

  signal(name: 'SIGSTOP' | 'SIGCONT' | 'SIGKILL'): void {
    this.#child.kill(name);
  }

  /** Waits until it is connected and has the event of `last`. It must have each earlier one once. */
  async untilReceived(last: number): Promise<void> {
    const due = Array.from({ length: last - this.#start + 1 }, (_, at) => this.#start + at);
    await until(
      () => `revision ${last}, not ${this.#revisions.at(-1)}: ${this.#errors}`,
      () => {
        assert.equal(this.#child.exitCode, null, this.#errors);
        return this.connections > 0 && this.#revisions.at(-1) === due.at(-1);
      },
    );
    assert.deepEqual(this.#revisions, due);
  }
}
