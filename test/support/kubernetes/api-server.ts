/** A real kube-apiserver as a process, without a kubelet or any controller. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { delimiter, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { skipWithout } from '../prerequisites.ts';
import { freePort, type Place, temporaryFolder } from '../processes.ts';
import { Authority } from '../tls/certificates.ts';
import { until } from '../until.ts';

const PROGRAMS = ['kube-apiserver', 'kubeadm', 'kubectl', 'helm'];
/** A start takes several seconds of CPU time. */
const READY_MS_MAX = 180_000;
const LOG_CHARS_MAX = 100_000;

/** Why the tests that need Kubernetes' programs cannot run here, or false if they can. */
export function kubernetesSkipReason(): string | false {
  const directories = (process.env['PATH'] ?? '').split(delimiter);
  const missing = PROGRAMS.filter((name) => !directories.some((at) => existsSync(join(at, name))));
  if (missing.length === 0) return false;
  return skipWithout('kubernetes', `needs ${missing.join(', ')} on the PATH`);
}

export interface ApiServerOptions {
  /** `--etcd-servers`, and any other flags. */
  readonly flags: readonly string[];
  /** The network namespace to run in. Without one, the server listens on loopback. */
  readonly place?: Place;
}

export interface ApiResponse {
  readonly status: number;
  readonly body: string;
}

export class ApiServer {
  /** Path of a kubeconfig file with an administrator's credential. */
  readonly kubeconfig: string;
  /** For kubectl and helm: selects this server, and keeps their caches out of the home directory. */
  readonly env: Record<string, string>;
  /** The end of the server's log. */
  log = '';
  readonly #directory = temporaryFolder();
  readonly #token = randomUUID();
  readonly #url: URL;
  readonly #agent: Agent;
  #child: ChildProcess | undefined;
  #closed: Promise<unknown> = Promise.resolve();

  /** Starts a server, and waits until it is ready and the namespace `default` exists. */
  static async start(options: ApiServerOptions): Promise<ApiServer> {
    const address = options.place?.address ?? '127.0.0.1';
    const ca = await Authority.make('kubernetes');
    const pair = await ca.sign({ commonName: 'apiserver', ips: [address], usages: ['server'] });
    const server = new ApiServer(new URL(`https://${address}:${await freePort()}`), ca.certificate);
    try {
      server.#spawn(options, pair.certificate + pair.key);
      await server.#untilOk('/readyz');
      await server.#untilOk('/api/v1/namespaces/default');
      return server;
    } catch (error) {
      await server.dispose();
      throw error;
    }
  }

  private constructor(url: URL, ca: string) {
    this.#url = url;
    this.#agent = new Agent({ ca, keepAlive: true });
    const cluster = { server: url.origin, 'certificate-authority': this.#write('ca.crt', ca) };
    const config = {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name: 'test', cluster }],
      users: [{ name: 'admin', user: { token: this.#token } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'admin' } }],
      'current-context': 'test',
    };
    this.kubeconfig = this.#write('kubeconfig', JSON.stringify(config));
    this.env = { KUBECONFIG: this.kubeconfig, KUBECACHEDIR: join(this.#directory, 'cache') };
  }

  /** Sends a request as the administrator, with `body` as JSON. Resolves for any status. */
  async request(method: string, path: string, body?: unknown): Promise<ApiResponse> {
    const response = await this.open(method, path, body);
    return { status: response.statusCode ?? 0, body: await text(response) };
  }

  /** Like `request`, but resolves with the headers and leaves the body to be read: for a watch. */
  open(method: string, path: string, body?: unknown): Promise<IncomingMessage> {
    const headers = { authorization: `Bearer ${this.#token}`, 'content-type': 'application/json' };
    return new Promise((resolve, reject) => {
      request(new URL(path, this.#url), { method, headers, agent: this.#agent }, resolve)
        .on('error', reject)
        .end(body === undefined ? undefined : JSON.stringify(body));
    });
  }

  /** Kills the process and removes its files. */
  async dispose(): Promise<void> {
    this.#agent.destroy();
    this.#child?.kill('SIGKILL');
    await this.#closed;
    rmSync(this.#directory, { recursive: true, force: true });
  }

  #spawn(options: ApiServerOptions, certificateAndKey: string): void {
    const serving = this.#write('serving.pem', certificateAndKey);
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const signingKey = privateKey.export({ type: 'sec1', format: 'pem' }).toString();
    const signing = this.#write('service-accounts.key', signingKey);
    const tokens = this.#write('tokens.csv', `${this.#token},admin,admin,system:masters\n`);
    const [command = '', ...args] = [
      ...(options.place?.command ?? []),
      'kube-apiserver',
      `--bind-address=${this.#url.hostname}`,
      `--advertise-address=${this.#url.hostname}`,
      `--secure-port=${this.#url.port}`,
      `--tls-cert-file=${serving}`,
      `--tls-private-key-file=${serving}`,
      `--token-auth-file=${tokens}`,
      '--authorization-mode=RBAC',
      '--service-account-issuer=https://kubernetes.default.svc',
      `--service-account-key-file=${signing}`,
      `--service-account-signing-key-file=${signing}`,
      '--service-cluster-ip-range=10.96.0.0/16',
      // The reconciler rejects a loopback address.
      '--endpoint-reconciler-type=none',
      // No controller creates the service account that this plugin demands of each pod.
      '--disable-admission-plugins=ServiceAccount',
      ...options.flags,
    ];
    const child = spawn(command, args, { stdio: ['ignore', 'ignore', 'pipe'] });
    const collect = (output: Buffer | Error): void => {
      this.log = (this.log + output.toString()).slice(-LOG_CHARS_MAX);
    };
    child.stderr.on('data', collect);
    child.on('error', collect);
    this.#child = child;
    this.#closed = new Promise((resolve) => child.once('close', resolve));
  }

  async #untilOk(path: string): Promise<void> {
    let last = '';
    const isOk = async (): Promise<boolean> => {
      const exit = this.#child?.exitCode ?? this.#child?.signalCode;
      if (exit !== null) assert.fail(`kube-apiserver exited (${exit}):\n${this.log}`);
      const response = await this.request('GET', path).catch((error: unknown) => ({
        status: 0,
        body: String(error),
      }));
      last = response.body;
      return response.status === 200;
    };
    await until(() => `kube-apiserver serves ${path}: ${last}\n${this.log}`, isOk, READY_MS_MAX);
  }

  #write(name: string, content: string): string {
    const path = join(this.#directory, name);
    writeFileSync(path, content, { mode: 0o600 });
    return path;
  }
}
