/** One server's cluster, with a client that calls its members in turn, and watches the data at each. */
import { randomBytes } from 'node:crypto';
import { KVService } from '../../src/pb/index.ts';
import { LiveCluster } from '../../test/support/live-cluster.ts';
import type { MemberProcess } from '../../test/support/processes.ts';
import { Authority } from '../../test/support/tls/certificates.ts';
import { TlsFiles } from '../../test/support/tls/tls-files.ts';
import { until } from '../../test/support/until.ts';
import { BenchError } from '../bench-error.ts';
import { type Call, createCaller } from '../large-database/client.ts';
import { DataSet } from '../large-database/data-set.ts';
import { ConnectionGroup } from '../load/connection-group.ts';
import { launchCluster } from '../run/launch-cluster.ts';
import { anonymousBytes, residentBytes, threadRunNs } from '../run/process-metrics.ts';
import { restart } from '../run/scenarios/run-restart.ts';
import { parseEndpoint } from '../run/servers.ts';

export type Load = 'put' | 'update' | 'get';

export interface ClusterOptions {
  readonly members: number;
  readonly keys: number;
  readonly valueBytes: number;
  readonly syncDelayMs: number;
  /** Mutual TLS, for clients and between the members. */
  readonly hasTls: boolean;
}

export class SmallCluster {
  /** By row title; undefined if the row does not apply to this server. */
  readonly results = new Map<string, number | undefined>();
  readonly #server: string;
  readonly #options: ClusterOptions;
  /** Has no members until `start` has succeeded. */
  #live = new LiveCluster();
  readonly #files = new TlsFiles();
  readonly #data: DataSet;
  readonly #value: Uint8Array;
  /** For each member, the callers that have no call in flight. */
  readonly #idle: Call[][] = [];
  #group = new ConnectionGroup([], 0);
  #calls = 0;
  #term = 0;

  /** `server` is `etcd`, `etcd-ts`, or the directory of another build of etcd-ts. Flags may follow, after spaces. */
  constructor(server: string, options: ClusterOptions) {
    this.#server = server;
    this.#options = options;
    this.#data = new DataSet('/objects', options.keys, options.valueBytes);
    this.#value = randomBytes(options.valueBytes);
  }

  /** A thread that has exited no longer counts. */
  get cpuMs(): number {
    return (
      this.#pids.flatMap((pid) => [...threadRunNs(pid).values()]).reduce((a, b) => a + b) / 1e6
    );
  }

  get mainThreadCpuMs(): number {
    return this.#pids.reduce((sum, pid) => sum + (threadRunNs(pid).get(String(pid)) ?? 0), 0) / 1e6;
  }

  get isEtcd(): boolean {
    return this.#server.split(' ')[0] === 'etcd';
  }

  /** The flags with which etcd's tools reach the members. */
  get clientFlags(): string[] {
    const urls = this.#live.members.map(({ endpoint, secureEndpoint }) =>
      secureEndpoint === undefined ? endpoint : `https://${secureEndpoint}`,
    );
    const { caFile, certFile, keyFile } = this.#files;
    const tls = [`--cacert=${caFile}`, `--cert=${certFile}`, `--key=${keyFile}`];
    return [`--endpoints=${urls.join()}`, ...(this.#options.hasTls ? tls : [])];
  }

  get meanMemoryBytes(): number {
    return this.#pids.reduce((sum, pid) => sum + (anonymousBytes(pid) ?? 0), 0) / this.#pids.length;
  }

  /** Like {@link meanMemoryBytes}, with mapped files such as etcd's database. */
  get meanResidentBytes(): number {
    return this.#pids.reduce((sum, pid) => sum + residentBytes(pid), 0) / this.#pids.length;
  }

  get #pids(): number[] {
    return this.#live.members.filter(({ isRunning }) => isRunning).map(({ pid }) => pid);
  }

  async start(): Promise<void> {
    const { members, hasTls, syncDelayMs } = this.#options;
    const tls = hasTls ? await writeCertificates(this.#files) : undefined;
    const [server = '', ...flags] = this.#server.split(' ');
    this.#live = await launchCluster(server, {
      members,
      flags: [...flags, ...(tls?.flags ?? [])],
      servesTls: hasTls,
      peerScheme: hasTls ? 'https' : 'http',
      syncDelayMs,
    });
    const endpoints = this.#live.members.map(({ endpoint, secureEndpoint = endpoint }) => ({
      ...parseEndpoint(secureEndpoint),
      ...tls?.client,
    }));
    this.#group = new ConnectionGroup(endpoints, members);
    this.#term = await this.#readTerm();
  }

  /** Only without TLS. */
  async leaderFirst(): Promise<ReturnType<typeof parseEndpoint>[]> {
    const leader = await this.#live.leader();
    const members = [leader, ...this.#live.members.filter((member) => member !== leader)];
    return members.map(({ endpoint }) => parseEndpoint(endpoint));
  }

  async fill(): Promise<void> {
    await this.#data.fill(createCaller(this.#group.connection(0)));
    for (let at = 0; at < this.#group.size; at++) {
      // A member that lags would deliver the last writes of the fill too.
      await this.call('get');
    }
    for (let at = 0; at < this.#group.size; at++)
      await this.#data.watch(this.#group.connection(at));
  }

  async put(key: string): Promise<void> {
    const call = createCaller(this.#group.connection(0));
    await call(KVService.methods.Put, { key: Buffer.from(key), value: this.#value });
  }

  /** Resolves to the call's duration in milliseconds. Rejects if it fails. */
  async call(load: Load): Promise<number> {
    const member = this.#calls++ % this.#group.size;
    const idle = (this.#idle[member] ??= []);
    const caller = idle.pop() ?? createCaller(this.#group.connection(member));
    const key = Buffer.from(`/plain/${this.#calls % 1000}`);
    const startMs = performance.now();
    await (load === 'put'
      ? caller(KVService.methods.Put, { key, value: this.#value })
      : this.#data[load](caller));
    idle.push(caller);
    return performance.now() - startMs;
  }

  /** Rejects as soon as a connection fails, since the calls on it would never complete. */
  guard(work: Promise<unknown>): Promise<void> {
    return this.#group.run(
      (done) => void work.then(done, done),
      () => performance.now(),
    );
  }

  async compact(): Promise<void> {
    const call = createCaller(this.#group.connection(0));
    const { header } = await call(KVService.methods.Range, { key: this.#data.randomKey() });
    await call(KVService.methods.Compact, { revision: (header?.revision ?? 0) - 100 });
  }

  /** Checks that every watcher has had every event, and that the leader has stayed. */
  async verify(): Promise<void> {
    const data = this.#data;
    await until('all events', () => data.events === data.updates * this.#group.size);
    if ((await this.#readTerm()) !== this.#term)
      throw new BenchError('BENCH_LEADER', `the leader of ${this.#server} changed`);
  }

  async killFollower(): Promise<void> {
    await (await this.#follower()).kill();
  }

  /**
   * Resolves to the milliseconds from the signal to the follower's response to a linearizable read.
   * Only without TLS, and {@link call} no longer works afterwards.
   */
  async restartFollower(how: 'kill' | 'stop'): Promise<number> {
    this.#group.close();
    const follower = await this.#follower();
    const { exitMs, ms } = await restart(follower, [parseEndpoint(follower.endpoint)], () =>
      follower[how](),
    );
    return exitMs + ms;
  }

  async dispose(): Promise<void> {
    this.#group.close();
    await this.#live.dispose();
    this.#files.remove();
  }

  async #follower(): Promise<MemberProcess> {
    const leader = await this.#live.leader();
    const follower = this.#live.members.find((member) => member !== leader);
    if (follower === undefined) throw new BenchError('BENCH_OPTIONS', 'too few members');
    return follower;
  }

  async #readTerm(): Promise<number> {
    return (await this.#live.status(await this.#live.leader())).term;
  }
}

export async function writeCertificates(files: TlsFiles) {
  const authority = await Authority.make('etcd-ts-bench');
  const pair = await authority.sign({
    commonName: 'bench',
    ips: ['127.0.0.1'],
    usages: ['server', 'client'],
  });
  files.write(files.caFile, authority.certificate);
  files.writePair(pair);
  return {
    client: { ca: authority.certificate, identity: { cert: pair.certificate, key: pair.key } },
    flags: ['--', '--peer-'].flatMap((prefix) => [
      `${prefix}cert-file=${files.certFile}`,
      `${prefix}key-file=${files.keyFile}`,
      `${prefix}trusted-ca-file=${files.caFile}`,
      `${prefix}client-cert-auth`,
    ]),
  };
}
