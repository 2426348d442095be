/** The servers that are measured: started here in fresh folders, or running already. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { LiveCluster } from '../../test/support/live-cluster.ts';
import type { MemberOptions } from '../../test/support/processes.ts';
import { Authority } from '../../test/support/tls/certificates.ts';
import { TlsFiles } from '../../test/support/tls/tls-files.ts';
import { BenchError } from '../bench-error.ts';
import { withAuth } from '../load/accounts.ts';
import type { Endpoint } from '../load/connection-group.ts';
import { ControlClient } from '../load/control-client.ts';
import { KEY_RANGE } from '../workloads/key-space.ts';
import { type Fault, type FaultName, prepareFault } from './faults.ts';
import { type LaunchOptions, launchCluster } from './launch-cluster.ts';

/** What can be started. `trivial` is no store: it shows what the load itself costs. */
export const SERVER_KINDS = ['etcd', 'etcd-ts', 'trivial'] as const;
export type ServerKind = (typeof SERVER_KINDS)[number];

/** What can answer the no-op method: a transport in a process of its own, or `trivial`. */
export const TRANSPORT_KINDS = ['etcd-ts', 'grpc-js', 'node-http2', 'trivial'] as const;
export type TransportKind = (typeof TRANSPORT_KINDS)[number];

export type StoreOptions = Required<
  Pick<MemberOptions, 'kind' | 'flags' | 'servesTls' | 'syncDelayMs'>
>;

export interface Server {
  readonly name: string;
  /** One for each member. */
  readonly endpoints: readonly Endpoint[];
  /** What it says of itself; undefined when it says nothing. */
  readonly version: string | undefined;
  /** Its processes. None: not known, so no CPU and memory figures. */
  readonly pids: readonly number[];
  /** Those who share the store, when there are several. */
  readonly cluster?: LiveCluster;
  /** How the members of `cluster` were started. */
  readonly memberOptions?: StoreOptions;
  /** The fault that `cluster` was started for. */
  readonly fault?: Fault | undefined;
  /** The end of its log, for who has to find out why it failed. */
  log(): string;
  /** Stops it and removes its data; of a server that was running already, only our keys. */
  dispose(): Promise<void>;
}

/** How long a server that has just started is left alone, so that its memory is that of idleness. */
const IDLE_MS = 1000;
const VERSION_TIMEOUT_MS = 2000;
/** The most that etcd advises: the default of 2 GiB is less than some loads write. */
const QUOTA = '--quota-backend-bytes=8589934592';
const LOG_TAIL_LINES = 10;
const TRIVIAL_SERVER = fileURLToPath(new URL('../trivial-server.js', import.meta.url));
const NO_OP_SERVER = fileURLToPath(new URL('../no-op-server.js', import.meta.url));

/** How servers are started. */
export interface ServerOptions extends Pick<LaunchOptions, 'links'> {
  readonly members: number;
  readonly flags: readonly string[];
  /** Clients have to speak TLS. */
  readonly tls: boolean;
  /** Auth is switched on: endpoints have the token of a user. */
  readonly hasAuth: boolean;
  /** Of a value that the trivial server answers with. */
  readonly valueBytes: number;
  /** Added to each fsync and fdatasync of each member. */
  readonly syncDelayMs?: number;
  readonly fault?: FaultName;
}

/** Starts a server on free ports, and waits until it serves. */
export async function startServer(kind: ServerKind, options: ServerOptions): Promise<Server> {
  const server = await startAnonymous(kind, options);
  if (!options.hasAuth) return server;
  try {
    return { ...server, endpoints: await withAuth(server.endpoints) };
  } catch (error) {
    await server.dispose();
    throw error;
  }
}

async function startAnonymous(kind: ServerKind, options: ServerOptions): Promise<Server> {
  const fault = options.fault === undefined ? undefined : await prepareFault(options.fault);
  if (!options.tls)
    return kind === 'trivial' ? startTrivial(options) : startStore(kind, options, fault);
  const authority = await Authority.make('etcd-ts-bench');
  const files = new TlsFiles();
  const places = fault?.clusterOptions?.places ?? [];
  const ips = ['127.0.0.1', ...places.map(({ address }) => address)];
  files.writePair(
    await authority.sign({
      commonName: 'server',
      dnsNames: ['localhost'],
      ips,
      usages: ['server'],
    }),
  );
  const { certificate: ca } = authority;
  try {
    const server = await (kind === 'trivial'
      ? startTrivial(options, files)
      : startStore(kind, options, fault, files));
    return {
      ...server,
      endpoints: server.endpoints.map((endpoint) => ({ ...endpoint, ca })),
      async dispose() {
        await server.dispose();
        // Not before: they are read for each new connection.
        files.remove();
      },
    };
  } catch (error) {
    files.remove();
    throw error;
  }
}

function startTrivial({ valueBytes }: ServerOptions, tls?: TlsFiles): Promise<Server> {
  const files = tls === undefined ? [] : [tls.certFile, tls.keyFile];
  return startScript('trivial', TRIVIAL_SERVER, [String(valueBytes), ...files]);
}

async function startStore(
  kind: 'etcd' | 'etcd-ts',
  options: ServerOptions,
  fault: Fault | undefined,
  tls?: TlsFiles,
): Promise<Server> {
  const { members, syncDelayMs = 0 } = options;
  const certificate =
    tls === undefined ? [] : [`--cert-file=${tls.certFile}`, `--key-file=${tls.keyFile}`];
  const memberOptions = {
    kind,
    flags: [QUOTA, ...certificate, ...options.flags],
    servesTls: tls !== undefined,
    syncDelayMs,
  };
  const cluster = await launchCluster(kind, {
    ...memberOptions,
    members,
    links: options.links,
    ...fault?.clusterOptions,
  });
  await pause(IDLE_MS);
  const plain = cluster.members.map(({ endpoint }) => parseEndpoint(endpoint));
  return {
    name: members === 1 ? kind : `${members} x ${kind}`,
    endpoints: cluster.members.map(({ endpoint, secureEndpoint }) =>
      parseEndpoint(secureEndpoint ?? endpoint),
    ),
    version: await versionOf(plain[0] as Endpoint),
    pids: cluster.members.map(({ pid }) => pid),
    cluster,
    memberOptions,
    fault,
    log: () => cluster.members.map(({ log }) => tailOf(log)).join('\n'),
    dispose: () => fault?.dispose?.(() => cluster.dispose()) ?? cluster.dispose(),
  };
}

function tailOf(log: string): string {
  return log.trimEnd().split('\n').slice(-LOG_TAIL_LINES).join('\n');
}

/** Starts a server of the no-op method. */
export async function startTransport(kind: TransportKind): Promise<Server> {
  if (kind === 'trivial') return startScript(kind, TRIVIAL_SERVER, ['0']);
  return startScript(kind, NO_OP_SERVER, [kind]);
}

/** Starts a script of ours that prints its port. */
async function startScript(name: string, script: string, args: readonly string[]): Promise<Server> {
  const child = spawn(process.execPath, [script, ...args], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const [port] = (await once(child.stdout, 'data')) as [Buffer];
  await pause(IDLE_MS);
  return {
    name,
    endpoints: [{ host: '127.0.0.1', port: Number(port) }],
    version: undefined,
    pids: child.pid === undefined ? [] : [child.pid],
    log: () => '',
    async dispose() {
      child.kill('SIGKILL');
      if (child.exitCode === null && child.signalCode === null) await once(child, 'exit');
    },
  };
}

/** Says in an error of `action` which server it was, and what that server logged. */
export async function blaming<T>(server: Server, action: () => Promise<T>): Promise<T> {
  try {
    return await action();
  } catch (error) {
    if (!(error instanceof BenchError)) throw error;
    const log = server.log();
    const text = `${server.name}: ${error.message}`;
    throw new BenchError(error.code, log === '' ? text : `${text}\n${log}`, error);
  }
}

/** A server that somebody else runs. */
export async function runningServer(endpoint: Endpoint, pid: number | undefined): Promise<Server> {
  const name = `${endpoint.host}:${endpoint.port}`;
  return {
    name,
    endpoints: [endpoint],
    version: await versionOf(endpoint),
    pids: pid === undefined ? [] : [pid],
    log: () => '',
    async dispose() {
      const control = new ControlClient([endpoint]);
      try {
        await control.deleteRange(KEY_RANGE.start, KEY_RANGE.end);
      } catch (error) {
        if (!(error instanceof BenchError)) throw error;
        console.error(`${name}: our keys are left there: ${error.message}`);
      } finally {
        control.close();
      }
    },
  };
}

export async function versionOf({ host, port }: Endpoint): Promise<string | undefined> {
  try {
    const answer = await fetch(`http://${host}:${port}/version`, {
      signal: AbortSignal.timeout(VERSION_TIMEOUT_MS),
    });
    const { etcdserver } = (await answer.json()) as { etcdserver?: unknown };
    return typeof etcdserver === 'string' ? etcdserver : undefined;
  } catch {
    // Not everything that speaks gRPC speaks HTTP/1, and no figure depends on it.
    return undefined;
  }
}

/** Reads `host:port`. Throws BENCH_OPTIONS. */
export function parseEndpoint(text: string): Endpoint {
  const match = /^([^:]+):(\d+)$/.exec(text);
  if (match === null) throw new BenchError('BENCH_OPTIONS', `not host:port: ${text}`);
  return { host: match[1] ?? '', port: Number(match[2]) };
}
