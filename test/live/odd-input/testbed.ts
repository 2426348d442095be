/** Three members with all features, and one proxy of each kind. */
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { constants } from 'node:os';
import { join } from 'node:path';
import { createSecureContext } from 'node:tls';
import { CONTAINED_MESSAGE } from '../../../src/server/platform/logging/contained-errors.ts';
import { TraceCollector } from '../../support/fakes/trace-collector.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { parsePrometheus } from '../../support/metrics/prometheus-text.ts';
import { freePort, MemberProcess, temporaryFolder } from '../../support/processes.ts';
import { ProxyProcess } from '../../support/proxy/proxy-process.ts';
import { Authority } from '../../support/tls/certificates.ts';
import { TlsFiles } from '../../support/tls/tls-files.ts';
import { TIMEOUT_MS, until } from '../../support/until.ts';
import type { Listeners, MemberListeners } from './call-kind.ts';
import type { Listener } from './exchange.ts';

// The setup chooses the threads, and a flag must not shadow a variable.
delete process.env['ETCD_CONNECTION_THREADS'];

export interface Setup {
  readonly hasThreads: boolean;
  readonly hasTls: boolean;
  readonly hasAuth: boolean;
}

/** The second message is that of an error which no gRPC status describes. */
const CONTAINED = new RegExp(`${CONTAINED_MESSAGE}|failed to serve a request`);
const CONTAINED_METRIC = 'etcd_ts_contained_errors_total';
const THREADS = 2;

/** The intervals are short, so that every periodic task meets the odd state. */
const FLAGS = [
  '--enable-v2',
  '--enable-pprof',
  '--metrics=extensive',
  '--feature-gates=AllAlpha=true,StopGRPCServiceOnDefrag=false',
  '--auto-compaction-mode=revision',
  '--auto-compaction-retention=1000',
  '--auto-reclaim-space',
  '--auto-promote-learners',
  '--auto-rejoin',
  '--auto-repair-interval=5s',
  '--absent-member-time=2s',
  '--slow-disk-threshold=10s',
  '--corrupt-check-time=3s',
  '--compact-hash-check-time=3s',
  '--backup-log-interval=1s',
  '--watch-progress-notify-interval=100ms',
  '--warning-unary-request-duration=20ms',
  '--enable-distributed-tracing',
  '--distributed-tracing-sampling-rate=100000',
  '--snapshot-count=500',
  '--max-learners=6',
  '--bcrypt-cost=4',
];
const LIMITS = `limits:
  - { name: users, user: "*", requests-per-second: 100000 }
  - { name: keys, prefix: /a/, bytes-per-second: 100MiB }
`;

export class Testbed {
  readonly directory = temporaryFolder();
  cluster = new LiveCluster();
  /** Undefined until all processes run. */
  listeners: Listeners | undefined;
  readonly #setup: Setup;
  readonly #tls = new TlsFiles();
  readonly #collector = new TraceCollector();
  readonly #proxies = new Map<string, ProxyProcess | MemberProcess>();

  constructor(setup: Setup) {
    this.#setup = setup;
  }

  /** `joinUrls`: the value of `--auto-join-urls`. */
  async start(joinUrls: readonly string[]): Promise<void> {
    const { hasThreads, hasTls } = this.#setup;
    const authority = await Authority.make('odd input');
    this.#tls.writePair(await authority.signServer());
    const tls = hasTls ? createSecureContext({ ca: authority.certificate }) : undefined;
    const limits = join(this.directory, 'limits.yaml');
    writeFileSync(limits, LIMITS);
    const ports = await Promise.all(
      [0, 1, 2].map(async () => ({ console: await freePort(), metrics: await freePort() })),
    );
    const scheme = hasTls ? 'https' : 'http';
    this.cluster = await LiveCluster.start(3, {
      servesTls: hasTls,
      flags: [
        ...FLAGS,
        ...(hasTls ? [`--cert-file=${this.#tls.certFile}`, `--key-file=${this.#tls.keyFile}`] : []),
        `--connection-threads=${hasThreads ? THREADS : 0}`,
        `--backup-url=${join(this.directory, 'backup')}`,
        `--limits-file=${limits}`,
        `--auto-join-urls=${joinUrls.join()}`,
        `--distributed-tracing-address=${await this.#collector.listen()}`,
      ],
      memberFlags: ports.map(({ console, metrics }, at) => [
        `--listen-console-urls=${scheme}://127.0.0.1:${console}`,
        `--listen-metrics-urls=http://127.0.0.1:${metrics}`,
        `--audit-log-path=${join(this.directory, `audit-${at}.log`)}`,
        `--log-level=${at === 0 ? 'debug' : 'info'}`,
      ]),
    });
    const members = this.cluster.members.map(
      ({ endpoint, secureEndpoint, peerUrl }, at): MemberListeners => ({
        client: { ...listener(`m${at}`, secureEndpoint ?? endpoint), tls },
        peer: listener(`m${at}'s peer port`, peerUrl),
        console: { name: `m${at}'s console`, port: ports[at]?.console ?? 0, tls, lacksHttp2: true },
        metrics: { name: `m${at}'s metrics port`, port: ports[at]?.metrics ?? 0, lacksHttp2: true },
      }),
    );
    this.listeners = { members, ...(await this.#startProxies()) };
    // The checks here report them together with the seed and the last calls.
    for (const [, each] of this.#processes) each.expectsContainedErrors = true;
  }

  async #startProxies(): Promise<Omit<Listeners, 'members'>> {
    const { members } = this.cluster;
    const endpoints = members.map(({ endpoint }) => endpoint);
    const start = async (name: string, starting: Promise<ProxyProcess | MemberProcess>) => {
      const proxy = await starting;
      this.#proxies.set(name, proxy);
      return listener(name, proxy.endpoint);
    };
    // The proxy leases no keys for authenticated users.
    const flags = this.#setup.hasAuth
      ? ['--experimental-serializable-ordering']
      : ['--namespace=/proxied', '--experimental-leasing-prefix=/leasing/'];
    const v2 = {
      kind: 'etcd-ts',
      initialCluster: members.map(({ peerUrl }, at) => `m${at}=${peerUrl}`).join(),
      flags: ['--proxy=on', '--proxy-refresh-interval=2000', '--proxy-failure-wait=100'],
    } as const;
    const tcp = { subcommand: 'gateway', flags: ['--retry-delay=100ms'] } as const;
    return {
      grpcProxy: await start(
        'gRPC proxy',
        ProxyProcess.start({ kind: 'etcd-ts', endpoints, flags }),
      ),
      tcpGateway: await start(
        'TCP gateway',
        ProxyProcess.start({ kind: 'etcd-ts', endpoints, ...tcp }),
      ),
      v2Proxy: await start('v2 proxy', MemberProcess.start(v2)),
    };
  }

  get #processes(): [string, ProxyProcess | MemberProcess][] {
    const members = this.cluster.members.map((member, at): [string, MemberProcess] => [
      `m${at}`,
      member,
    ]);
    return [...members, ...this.#proxies];
  }

  checkRunning(): void {
    for (const [name, { isRunning, log }] of this.#processes)
      if (!isRunning)
        assert.fail(`${name} has exited. Its log ends:\n${readable(log.slice(-3000))}`);
  }

  /** Fails if a process has exited, hangs, or has logged a contained error. */
  async checkResponding(): Promise<void> {
    await Promise.all(
      this.#processes.map(([name, { endpoint }]) =>
        this.#get(name, endpoint, name === 'v2 proxy' ? '/metrics' : '/livez'),
      ),
    );
    this.#checkLogs();
  }

  /** Fails if the metrics are malformed, or count a contained error. */
  async checkMetrics(): Promise<void> {
    for (const [name, { endpoint }] of this.#processes) {
      const path = name === 'gRPC proxy' ? '/proxy/metrics' : '/metrics';
      const text = await until(`the metrics of ${name}`, () => this.#get(name, endpoint, path));
      const samples = parsePrometheus(text).get(CONTAINED_METRIC)?.samples ?? [];
      this.#checkLogs();
      assert.deepEqual(
        samples.filter(({ value }) => value > 0),
        [],
        `${name} has contained errors`,
      );
    }
  }

  /** Undefined for another status than 200, as a proxy sends while it has no member. */
  async #get(name: string, endpoint: string, path: string): Promise<string | undefined> {
    const options = { signal: AbortSignal.timeout(TIMEOUT_MS), headers: { connection: 'close' } };
    try {
      const response = await fetch(`http://${endpoint}${path}`, options);
      const text = await response.text();
      return response.ok ? text : undefined;
    } catch (cause) {
      this.checkRunning();
      throw new TypeError(`${name} does not respond to GET ${path}`, { cause });
    }
  }

  #checkLogs(): void {
    for (const [name, { log }] of this.#processes) {
      if (!CONTAINED.test(log)) continue;
      const line = log.split('\n').find((one) => CONTAINED.test(one)) ?? '';
      assert.fail(`${name} has contained an error:\n${readable(line)}`);
    }
  }

  /** Restarts the members, and the v2 proxy, which stores their peer URLs. */
  async restartAll(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    const v2Proxy = this.#proxies.get('v2 proxy') as MemberProcess;
    await this.restart([...this.cluster.members, v2Proxy], signal);
  }

  /** `flags` apply to this start only. */
  async restart(
    processes: readonly MemberProcess[],
    signal: 'SIGTERM' | 'SIGKILL',
    ...flags: string[]
  ): Promise<void> {
    for (const each of processes) each.signal(signal);
    await until(`an exit at ${signal}`, () => processes.every(({ isRunning }) => !isRunning));
    for (const { exited, log } of processes)
      assert.equal(await exited, -constants.signals[signal], readable(log.slice(-3000)));
    this.#checkLogs();
    for (const each of processes) each.spawn(...flags);
    // A member can respond to /health before it serves clients.
    await until(
      () => `all to serve again:\n${processes.map(({ log }) => log.slice(-1500)).join('\n')}`,
      () => {
        this.checkRunning();
        return processes.every(({ log }) => /ready to (serve client|proxy)/.test(log));
      },
    );
  }

  async dispose(): Promise<void> {
    await Promise.all([this.cluster, ...this.#proxies.values()].map((each) => each.dispose()));
    this.#collector.close();
    this.#tls.remove();
    rmSync(this.directory, { recursive: true, force: true });
  }
}

function listener(name: string, address: string): Listener {
  return { name, port: Number(address.slice(address.lastIndexOf(':') + 1)) };
}

/** Puts the frames of a logged stack on lines of their own. */
function readable(log: string): string {
  return log.replaceAll('\\n', '\n');
}
