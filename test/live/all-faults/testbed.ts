/** A cluster whose members each have a network namespace. The first has a device that can hang. */
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import type { Fields } from '../../support/clients/grpc-client.ts';
import { HangingDevice, hangingDeviceSkipReason } from '../../support/faults/hanging-device.ts';
import { networkSkipReason, SwitchedNetwork } from '../../support/faults/switched-network.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { type MemberOptions, MemberProcess, type Place } from '../../support/processes.ts';
import { ProxyProcess } from '../../support/proxy/proxy-process.ts';
import { until } from '../../support/until.ts';
import { ignoreCallError, ROOT, Session, SLOW_CALL_MS_MAX } from './session.ts';

/** On two cores with a load average of 20, a member needed about a minute to start and catch up. */
export const RECOVERY_MS_MAX = 180_000;

export interface TestbedOptions {
  readonly kinds: readonly MemberOptions['kind'][];
  readonly flags: readonly string[];
  /** Further flags for the members of etcd-ts. */
  readonly ownFlags: readonly string[];
  readonly hasAuth: boolean;
  /** Whether all clients use one gRPC proxy. Only `call` and the faults still reach a chosen member. */
  readonly hasProxy?: boolean;
  /** Variables of the members, as `NAME=value`. */
  readonly environment?: readonly string[];
}

export function testbedSkipReason(): string | false {
  return [hangingDeviceSkipReason(), networkSkipReason()].find((one) => one !== false) ?? false;
}

/** Like `until`, but a failed call counts as false. For steps that are safe to repeat. */
export function untilCalled<T>(
  what: string,
  condition: () => Promise<T>,
): Promise<NonNullable<Exclude<T, false>>> {
  let failure = 'none';
  return until(
    () => `${what} (last error: ${failure})`,
    () =>
      condition().catch((error: Error) => {
        failure = error.message;
        return ignoreCallError(error);
      }),
    RECOVERY_MS_MAX,
  );
}

/** Members are named by their positions, which a replacement keeps. */
export class Testbed {
  readonly options: TestbedOptions;
  readonly device: HangingDevice = new HangingDevice();
  readonly network: SwitchedNetwork;
  readonly members: readonly number[];
  readonly sessions: Session[] = [];
  #direct: readonly Session[] = this.sessions;
  #proxy: ProxyProcess | undefined;
  #cluster = new LiveCluster();

  constructor(options: TestbedOptions) {
    this.options = options;
    this.members = [...options.kinds.keys()];
    this.network = new SwitchedNetwork(options.kinds.length);
  }

  async start(): Promise<void> {
    await this.device.mount();
    this.#cluster = await LiveCluster.start(this.members.length, {
      kind: this.options.kinds,
      memberFlags: this.members.map((member) => this.#flags(member)),
      places: this.members.map((member) => this.#place(member)),
      folders: [this.device.folder],
    });
    if (this.options.hasProxy === true) {
      this.#direct = this.members.map((member) => this.connect(member));
      const endpoints = this.#cluster.members.map(({ endpoint }) => endpoint);
      this.#proxy = await ProxyProcess.start({ kind: 'etcd-ts', endpoints });
    }
    // A proxy fails its health check once auth is enabled, as etcd's does.
    if (this.options.hasAuth) await this.#enableAuth();
    this.sessions.push(...this.members.map((member) => this.connect(member)));
  }

  process(member: number): MemberProcess {
    return this.#cluster.members[member] as MemberProcess;
  }

  session(member: number): Session {
    return this.sessions[member] as Session;
  }

  /** A further connection, which the caller must close. */
  connect(member: number): Session {
    return new Session((this.#proxy ?? this.process(member)).endpoint, this.options.hasAuth);
  }

  /** A call that may be slow. `method` is relative to `etcdserverpb`. */
  call(member: number, method: string, request: Fields = {}): Promise<Fields> {
    return (this.#direct[member] as Session).call(
      `etcdserverpb.${method}`,
      request,
      SLOW_CALL_MS_MAX,
    );
  }

  /** To be called between faults: fails if a member has exited or has diverged. */
  checkMembers(): void {
    for (const [at, { isRunning, log }] of this.#cluster.members.entries())
      assert.ok(isRunning, `m${at} has exited:\n${log.slice(-3000)}`);
    assert.doesNotMatch(this.#proxy?.log ?? '', /"level":"(error|fatal)"/);
    this.#cluster.checkNoDivergence();
  }

  async moveLeader(to: number): Promise<void> {
    await untilCalled(`m${to} leads`, async () => {
      this.checkMembers();
      const statuses = await Promise.all(
        this.members.map((member) => this.call(member, 'Maintenance/Status')),
      );
      const ids = statuses.map(({ header }) => (header as Fields)['memberId']);
      const leader = ids.indexOf(statuses[to]?.['leader']);
      if (leader >= 0 && leader !== to)
        await this.#direct[leader]?.call('etcdserverpb.Maintenance/MoveLeader', {
          targetID: ids[to],
        });
      return leader === to;
    });
  }

  /** Kills a member, deletes its data, and adds a new member with the same URLs. */
  async replace(member: number): Promise<void> {
    const { peerUrl, endpoint, folder } = this.process(member);
    await this.process(member).dispose();
    const others = this.members.filter((other) => other !== member);
    const [via = 0] = others;
    const idAt = async (other: number): Promise<unknown> => {
      const { members } = await this.call(other, 'Cluster/MemberList', { linearizable: true });
      return (members as Fields[]).find(({ peerURLs }) => String(peerURLs) === peerUrl)?.['ID'];
    };
    await untilCalled(`m${member} is removed`, async () => {
      const ID = await idAt(via);
      return ID === undefined || this.call(via, 'Cluster/MemberRemove', { ID });
    });
    await untilCalled(`all members list the new m${member}`, async () => {
      if ((await idAt(via)) === undefined)
        await this.call(via, 'Cluster/MemberAdd', { peerURLs: [peerUrl] });
      return !(await Promise.all(others.map(idAt))).includes(undefined);
    });
    mkdirSync(folder);
    this.#cluster.members[member] = await MemberProcess.launch({
      kind: this.options.kinds[member] ?? 'etcd-ts',
      name: `m${member}`,
      place: this.#place(member),
      folder,
      clientPort: Number(endpoint.split(':')[1]),
      peerPort: Number(new URL(peerUrl).port),
      initialCluster: this.members.map((at) => `m${at}=${this.process(at).peerUrl}`).join(),
      flags: [...this.#flags(member), '--initial-cluster-state=existing'],
    });
  }

  async dispose(): Promise<void> {
    for (const session of new Set([...this.sessions, ...this.#direct])) session.close();
    await this.#proxy?.dispose();
    this.device.resume();
    try {
      await this.#cluster.dispose();
    } finally {
      this.network.dispose();
      this.device.dispose();
    }
  }

  #flags(member: number): string[] {
    const { kinds, flags, ownFlags } = this.options;
    return [...flags, ...(kinds[member] === 'etcd' ? [] : ownFlags)];
  }

  #place(member: number): Place {
    const { address, command } = this.network.places[member] as Place;
    return { address, command: [...command, 'env', ...(this.options.environment ?? [])] };
  }

  async #enableAuth(): Promise<void> {
    const session = new Session(this.process(0).endpoint, false);
    const steps = {
      UserAdd: ROOT,
      UserGrantRole: { user: ROOT.name, role: 'root' },
      AuthEnable: {},
    };
    for (const [method, request] of Object.entries(steps))
      await session.call(`etcdserverpb.Auth/${method}`, request, SLOW_CALL_MS_MAX);
    session.close();
  }
}
