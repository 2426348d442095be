/** A cluster of three whose first member can fail in each way, with every route to that member. */
import { setTimeout as sleep } from 'node:timers/promises';
import { FreezableDisk } from '../faults/freezable-disk.ts';
import { SwitchedNetwork } from '../faults/switched-network.ts';
import { GoProcess } from '../go-client.ts';
import { LiveCluster } from '../live-cluster.ts';
import type { MemberOptions, MemberProcess, Place } from '../processes.ts';
import { ProxyProcess } from '../proxy/proxy-process.ts';
import { Authority } from '../tls/certificates.ts';
import { TlsFiles } from '../tls/tls-files.ts';
import { until } from '../until.ts';
import { startBalancer } from './balancer.ts';
import { startNginx } from './nginx.ts';
import { type Cell, type ClusterLogin, nameOf, type Scene } from './options.ts';
import { ELECTION_TIMEOUT_MS, LONG_FAULT_MS, type Report } from './rule.ts';

const SHORT_CUT_MS = 1000;
const HEAD_COMPACTION_MS = 3000;
/** A renewal is due during a long fault, and leaves 30 s for the fault and the recovery. */
const SESSION_TTL_S = 45;
/** How long a member takes to start depends on the machine. */
const RESTART_TTL_S = 600;
/** Clients on these routes have their own addresses, since a member also counts retries by host. */
const DIRECT_ROUTES: readonly Cell['route'][] = ['one', 'two', 'three'];

type Routes = Record<Cell['route'], readonly string[]>;

export class Testbed {
  readonly login: ClusterLogin;
  readonly #kind: MemberOptions['kind'];
  readonly #cleanups: (() => unknown)[] = [];
  readonly #tls = new TlsFiles();
  #network!: SwitchedNetwork;
  #disk!: FreezableDisk;
  #members: readonly MemberProcess[] = [];
  #sources: readonly string[] = [];
  #routes!: Routes;
  #secureRoutes!: Routes;
  #clients: GoProcess | undefined;
  #scenes = 0;

  constructor(kind: MemberOptions['kind'], login: ClusterLogin) {
    this.#kind = kind;
    this.login = login;
    this.#cleanups.push(() => this.#tls.remove());
  }

  async start(): Promise<void> {
    this.#network = this.#own(new SwitchedNetwork(3));
    this.#sources = this.#network.addOwnAddresses(DIRECT_ROUTES.length);
    this.#disk = this.#own(new FreezableDisk());
    // Connection threads double a member's CPU time, and matter only where the fault is.
    const places = this.#network.places.map(
      ({ address, command }, at): Place => ({
        address,
        command: at === 0 ? command : [...command, 'env', 'ETCD_CONNECTION_THREADS=0'],
      }),
    );
    const flags = await this.#flags();
    const folders = [this.#disk.folder];
    const options = { kind: this.#kind, places, folders, flags, servesTls: true };
    this.#members = this.#own(await LiveCluster.start(3, options)).members;
    await this.#startRoutes();
  }

  /** Starts the clients of a scene, and waits until their streams are open at the first member. */
  async prepare(program: string, { fault, cells }: Scene): Promise<void> {
    const { caFile, certFile, keyFile } = this.#tls;
    const clients = cells.map((cell) => ({
      ...cell,
      name: nameOf(cell),
      endpoints: (cell.login === 'certificate' ? this.#secureRoutes : this.#routes)[cell.route],
      source: this.#sources[DIRECT_ROUTES.indexOf(cell.route)],
    }));
    const plan = {
      prefix: `${this.#scenes++}/`,
      members: this.#secureRoutes.three,
      enablesAuth: this.login !== 'none',
      sessionTtl: fault === 'rolling-restart' ? RESTART_TTL_S : SESSION_TTL_S,
      caFile,
      certFile,
      keyFile,
      clients,
    };
    this.#clients?.kill();
    this.#clients = new GoProcess(program, [JSON.stringify(plan)]);
    await this.#untilPrinted('ready');
  }

  /** Injects and repairs the fault, and returns a report for each cell. */
  async play(scene: Scene): Promise<Report[]> {
    await this.#command('begin');
    await this.#runFault(scene);
    for (const member of this.#members) await member.untilServing();
    await this.#command('end');
    await this.#clients?.finish();
    const lines = this.#clients?.lines ?? [];
    return lines.slice(lines.indexOf('end') + 1).map((line) => JSON.parse(line) as Report);
  }

  async dispose(): Promise<void> {
    this.#clients?.kill();
    for (const cleanup of this.#cleanups.toReversed()) await cleanup();
  }

  async #runFault({ fault, compaction }: Scene): Promise<void> {
    const compact = async (to: 'applied' | 'head'): Promise<void> => {
      if (compaction) await this.#command(`compact-${to}`);
    };
    const network = this.#network;
    switch (fault) {
      case 'short-cut':
        return network.isolateFor([0], SHORT_CUT_MS, async () => compact('applied'));
      case 'long-cut':
        await network.isolate([0]);
        await Promise.all([
          compact('applied'),
          sleep(HEAD_COMPACTION_MS).then(() => compact('head')),
          sleep(LONG_FAULT_MS),
        ]);
        return network.isolate([]);
      case 'lost-quorum':
        // Nothing can be compacted during this fault.
        await compact('applied');
        await network.isolate([0, 1, 2]);
        await sleep(LONG_FAULT_MS);
        return network.isolate([]);
      case 'hung-disk':
        this.#disk.freeze();
        try {
          await compact('applied');
          await this.#command('fill');
          await Promise.all([
            sleep(HEAD_COMPACTION_MS).then(() => compact('head')),
            sleep(LONG_FAULT_MS),
          ]);
        } finally {
          this.#disk.thaw();
        }
        return;
      case 'rolling-restart':
        await compact('applied');
        for (const [at, member] of this.#members.entries()) {
          await member.stop();
          // The first member misses this compaction, as it does in the other long faults.
          if (at === 0) await compact('head');
          await member.restart();
        }
    }
  }

  async #flags(): Promise<string[]> {
    const tls = this.#tls;
    const authority = await Authority.make('ca');
    const ips = ['127.0.0.1', ...this.#network.places.map(({ address }) => address)];
    tls.write(tls.caFile, authority.certificate);
    tls.writePair(await authority.sign({ commonName: 'root', ips, usages: ['server', 'client'] }));
    tls.write(tls.path('jwt.key'), 'secret');
    const jwt = `jwt,sign-method=HS256,priv-key=${tls.path('jwt.key')}`;
    return [
      `--election-timeout=${ELECTION_TIMEOUT_MS}`,
      // A member whose disk hangs redirects once it has used half of this limit.
      '--backend-batch-limit=200',
      '--bcrypt-cost=4',
      `--auth-token=${this.login === 'jwt' ? jwt : 'simple'}`,
      `--cert-file=${tls.certFile}`,
      `--key-file=${tls.keyFile}`,
      `--trusted-ca-file=${tls.caFile}`,
      '--client-cert-auth',
    ];
  }

  /** The proxies know only the first member. With more, their streams would be placed by chance. */
  async #startRoutes(): Promise<void> {
    const sick = this.#members[0] as MemberProcess;
    const nginx = this.#own(await startNginx(sick, this.#tls));
    const proxy = async (kind: MemberOptions['kind']): Promise<string[]> => [
      this.#own(await ProxyProcess.start({ kind, endpoints: [sick.endpoint] })).endpoint,
    ];
    const proxies = { 'etcd-proxy': await proxy('etcd'), 'etcd-ts-proxy': await proxy('etcd-ts') };
    const routesTo = async (three: string[], nginxEndpoint: string): Promise<Routes> => ({
      one: three.slice(0, 1),
      two: three.slice(0, 2),
      three,
      balancer: [this.#own(await startBalancer(three)).endpoint],
      nginx: [nginxEndpoint],
      ...proxies,
    });
    const endpoints = this.#members.map(({ endpoint }) => endpoint);
    const secureEndpoints = this.#members.map(({ secureEndpoint = '' }) => secureEndpoint);
    this.#routes = await routesTo(endpoints, nginx.endpoint);
    this.#secureRoutes = await routesTo(secureEndpoints, nginx.secureEndpoint);
  }

  #own<Resource extends { dispose(): unknown }>(resource: Resource): Resource {
    this.#cleanups.push(() => resource.dispose());
    return resource;
  }

  async #command(command: string): Promise<void> {
    this.#clients?.send(command);
    await this.#untilPrinted(command);
  }

  async #untilPrinted(line: string): Promise<void> {
    await until(`the clients print "${line}"`, () => {
      this.#clients?.checkNotFailed();
      return this.#clients?.lines.includes(line);
    });
  }
}
