/**
 * Stands in for the kubelet and the container runtime of one pod. A container runs as its user on a
 * read-only root, with its command, environment and volumes, in a network namespace. The "image" is
 * this machine's /usr and the build. Resource limits and seccomp are not applied.
 */

import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, chownSync, existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ETCD_TS, type Place, type RunResult, realTool, run } from '../processes.ts';
import { ROOT } from '../project.ts';
import { until } from '../until.ts';

interface Probe {
  readonly httpGet: { readonly path: string; readonly port: string };
}

export interface Container {
  readonly command: readonly string[];
  readonly envFrom?: readonly {
    configMapRef?: { name: string; optional?: boolean };
    secretRef?: { name: string };
  }[];
  readonly env?: readonly { name: string; value?: string; valueFrom?: { fieldRef: object } }[];
  readonly volumeMounts?: readonly { name: string; mountPath: string; readOnly?: boolean }[];
  readonly ports: readonly { name: string; containerPort: number }[];
  readonly startupProbe: Probe;
  readonly livenessProbe: Probe;
  readonly readinessProbe: Probe;
}

export interface PodSpec {
  readonly securityContext: { runAsUser: number; runAsGroup: number; fsGroup: number };
  readonly initContainers?: readonly Container[];
  readonly containers: readonly [Container];
  readonly volumes?: readonly {
    name: string;
    configMap?: { name: string };
    secret?: { secretName: string; defaultMode: number; items?: { key: string; path: string }[] };
  }[];
}

export interface PodOptions {
  readonly name: string;
  readonly spec: PodSpec;
  readonly place: Place;
  /** An empty directory for the pod's root and its ephemeral volumes. */
  readonly directory: string;
  /** The directory of the volume `data`. */
  readonly claim: string;
  readonly hostsFile: string;
  /** The decoded data of an object in the pod's namespace. */
  readonly read: (
    kind: 'configmaps' | 'secrets',
    name: string,
    isOptional?: boolean,
  ) => Promise<Record<string, string>>;
}

const READY_MS_MAX = 180_000;

export class Pod {
  readonly name: string;
  readonly spec: PodSpec;
  readonly address: string;
  /** Of all its containers since the last start. */
  log = '';
  readonly #options: PodOptions;
  #child: ChildProcess | undefined;

  constructor(options: PodOptions) {
    this.name = options.name;
    this.spec = options.spec;
    this.address = options.place.address;
    this.#options = options;
  }

  get isRunning(): boolean {
    return this.#child?.exitCode === null && this.#child.signalCode === null;
  }

  /** Runs the init containers, and starts the container without waiting for it. */
  async start(): Promise<void> {
    this.log = '';
    await this.#writeVolumes();
    for (const container of this.spec.initContainers ?? []) {
      const { code, stdout, stderr } = await this.#run(container, container.command);
      this.log += stdout + stderr;
      assert.equal(code, 0, this.log);
    }
    const [container] = this.spec.containers;
    const [program, ...args] = await this.#commandLine(container, container.command);
    this.#child = spawn(program, args, { stdio: ['ignore', 'ignore', 'pipe'] });
    this.#child.stderr?.on('data', (chunk: Buffer) => {
      this.log += chunk.toString();
    });
  }

  /** Waits until all three probes succeed. Fails if the container exits: none should need a restart. */
  async untilReady(): Promise<void> {
    const [{ startupProbe, livenessProbe, readinessProbe, ports }] = this.spec.containers;
    for (const { httpGet } of [startupProbe, livenessProbe, readinessProbe]) {
      const port = ports.find(({ name }) => name === httpGet.port)?.containerPort;
      const url = `http://${this.address}:${port}${httpGet.path}`;
      const passes = (): Promise<boolean> => {
        assert.ok(this.isRunning, `${this.name} exited:\n${this.log}`);
        return fetch(url, { signal: AbortSignal.timeout(5000) }).then(
          ({ ok }) => ok,
          () => false,
        );
      };
      await until(() => `${url} of ${this.name}:\n${this.log.slice(-8000)}`, passes, READY_MS_MAX);
    }
  }

  /** Runs the pod of a Job, which must succeed. */
  async complete(): Promise<void> {
    await this.#writeVolumes();
    const { code, stderr } = await this.exec(...this.spec.containers[0].command);
    assert.equal(code, 0, stderr);
  }

  /** As `kubectl exec`. */
  exec(...command: string[]): Promise<RunResult> {
    return this.#run(this.spec.containers[0], command);
  }

  async stop(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    if (this.#child === undefined || !this.isRunning) return;
    this.#child.kill(signal);
    await once(this.#child, 'close');
  }

  async #run(container: Container, command: readonly string[]): Promise<RunResult> {
    const [program, ...args] = await this.#commandLine(container, command);
    return run(program, args, { timeoutMs: READY_MS_MAX });
  }

  async #writeVolumes(): Promise<void> {
    const { claim, directory, read } = this.#options;
    const { fsGroup } = this.spec.securityContext;
    const share = (path: string, mode: number): void => {
      chownSync(path, 0, fsGroup);
      chmodSync(path, mode);
    };
    share(claim, 0o2775);
    for (const { name, configMap, secret } of this.spec.volumes ?? []) {
      const volume = join(directory, name);
      mkdirSync(volume, { recursive: true });
      share(volume, 0o2775);
      const files = configMap === undefined ? {} : await read('configmaps', configMap.name);
      for (const [key, text] of Object.entries(files)) {
        writeFileSync(join(volume, key), text);
        share(join(volume, key), 0o644);
      }
      if (secret === undefined) continue;
      const data = await read('secrets', secret.secretName);
      for (const { key, path } of secret.items ??
        Object.keys(data).map((key) => ({ key, path: key }))) {
        writeFileSync(join(volume, path), data[key] ?? assert.fail(`no ${key} in ${name}`));
        share(join(volume, path), secret.defaultMode);
      }
    }
  }

  async #commandLine(
    container: Container,
    command: readonly string[],
  ): Promise<[string, ...string[]]> {
    const { place, read } = this.#options;
    const { runAsUser, runAsGroup, fsGroup } = this.spec.securityContext;
    const env: Record<string, string> = { PATH: '/image' };
    const expand = (text: string): string =>
      text.replaceAll(/\$\((\w+)\)/g, (all, name: string) => env[name] ?? assert.fail(all));
    for (const { configMapRef, secretRef } of container.envFrom ?? []) {
      const kind = configMapRef === undefined ? 'secrets' : 'configmaps';
      Object.assign(
        env,
        await read(kind, (configMapRef ?? secretRef)?.name ?? '', configMapRef?.optional),
      );
    }
    for (const { name, value, valueFrom } of container.env ?? []) {
      if (valueFrom !== undefined) assert.match(JSON.stringify(valueFrom), /"metadata\.name"/);
      env[name] = value === undefined ? this.name : expand(value);
    }
    const root = this.#writeRoot();
    const script = `set -e
      ${this.#mounts(container, root).join('\n')}
      exec chroot --userspec=${runAsUser}:${runAsGroup} --groups=${fsGroup} ${root} "$@"`;
    const inRoot = ['unshare', '--mount', 'sh', '-c', script, 'sh', '/usr/bin/env', '-i'] as const;
    return [
      ...place.command,
      ...inRoot,
      ...Object.entries(env).map(([name, value]) => `${name}=${value}`),
      ...command.map(expand),
    ];
  }

  #writeRoot(): string {
    const root = join(this.#options.directory, 'root');
    if (existsSync(root)) return root;
    for (const name of ['image', 'etc', 'proc']) mkdirSync(join(root, name), { recursive: true });
    writeFileSync(join(root, 'etc/nsswitch.conf'), 'hosts: files\n');
    writeFileSync(join(root, 'etc/hosts'), '');
    for (const [name, target] of Object.entries(programs())) {
      symlinkSync(target, join(root, 'image', name));
    }
    return root;
  }

  #mounts({ volumeMounts = [] }: Container, root: string): string[] {
    const { claim, directory, hostsFile } = this.#options;
    const image = ['/usr', '/bin', '/lib', '/lib64', '/dev', ROOT].filter(existsSync);
    const tools = [dirname(dirname(process.execPath)), dirname(programs().etcdctl)];
    const mounts = [
      ...[...new Set([...image, ...tools])].map((path) => [path, path, 'ro'] as const),
      ...volumeMounts.map(({ name, mountPath, readOnly }) => {
        const source = name === 'data' ? claim : join(directory, name);
        return [source, mountPath, readOnly === true ? 'ro' : 'rw'] as const;
      }),
    ];
    for (const [, target] of mounts) mkdirSync(join(root, target), { recursive: true });
    return [
      `mount --bind -o ro ${root} ${root}`,
      `mount -t proc proc ${root}/proc`,
      `mount --bind -o ro ${hostsFile} ${root}/etc/hosts`,
      ...mounts.map(
        ([source, target, mode]) => `mount --bind -o ${mode} ${source} ${root}${target}`,
      ),
    ];
  }
}

/** What the image has on its PATH. */
function programs() {
  return {
    node: process.execPath,
    etcd: ETCD_TS,
    etcdutl: join(dirname(ETCD_TS), 'etcdutl-ts.js'),
    etcdctl: realTool('etcdctl') ?? assert.fail('no etcdctl'),
  };
}
