/** A cluster of several processes on this machine. */
import assert from 'node:assert/strict';
import { Metadata } from '@grpc/grpc-js';
import { call, type Fields, type GrpcClient, grpcClient } from './clients/grpc-client.ts';
import { PeerLinks } from './faults/peer-links.ts';
import { freePort, type MemberOptions, MemberProcess, type Place } from './processes.ts';
import { until } from './until.ts';

/** What a member says of itself. */
export interface MemberStatus {
  readonly id: string;
  /** '0': it knows none. */
  readonly leader: string;
  readonly term: number;
  readonly applied: number;
}

export interface ClusterOptions extends Pick<MemberOptions, 'servesTls'> {
  /** Of all members, or of each. */
  readonly kind?: MemberOptions['kind'] | readonly MemberOptions['kind'][];
  /** Relays all peer connections. */
  readonly links?: Pick<PeerLinks, 'relay'> | undefined;
  readonly flags?: readonly string[];
  /** Further flags of the first members. */
  readonly memberFlags?: readonly (readonly string[])[];
  /** Of all members, or of each. */
  readonly syncDelayMs?: number | readonly number[];
  /** One for each member; all on this machine as it is unless given. */
  readonly places?: readonly Place[];
  /** Of the first members; the others have temporary ones. */
  readonly folders?: readonly string[];
}

/** A client that has lost its member tries again after a while only: calls have to wait for that. */
const PATIENT = new Metadata({ waitForReady: true });

/** The round-trip time between members, unless a test has its own `links` or `places`. */
const PEER_ROUND_TRIP_MS = Number(process.env['LIVE_PEER_ROUND_TRIP_MS'] ?? 0);
assert.ok(PEER_ROUND_TRIP_MS >= 0, 'LIVE_PEER_ROUND_TRIP_MS must be a number of milliseconds');

export class LiveCluster {
  readonly members: MemberProcess[] = [];
  /** Carries the peer connections if {@link PEER_ROUND_TRIP_MS} applies. */
  readonly #slowLinks = new PeerLinks();
  readonly #clients = new Map<MemberProcess, GrpcClient>();

  /** Starts that many members, of ours unless told, at once, and waits until all serve. */
  static async start(size: number, options: ClusterOptions = {}): Promise<LiveCluster> {
    const { kind = 'etcd-ts', flags = [], places = [], folders = [], servesTls = false } = options;
    const { memberFlags, syncDelayMs } = options;
    const cluster = new LiveCluster();
    const ports: number[] = [];
    for (let at = 0; at < size; at++) ports.push(await freePort());
    cluster.#slowLinks.delayMs = PEER_ROUND_TRIP_MS / 2;
    const isDistant = PEER_ROUND_TRIP_MS > 0 && size > 1 && places.length === 0;
    const links = options.links ?? (isDistant ? cluster.#slowLinks : undefined);
    const advertised = await Promise.all(
      ports.map(async (port) => (await links?.relay(port)) ?? port),
    );
    const initialCluster = advertised
      .map((port, at) => `m${at}=http://${places[at]?.address ?? '127.0.0.1'}:${port}`)
      .join(',');
    const starting = ports.map(async (peerPort, at) => {
      const place = places[at];
      const folder = folders[at];
      const where = {
        ...(place === undefined ? {} : { place }),
        ...(folder === undefined ? {} : { folder }),
      };
      return MemberProcess.start({
        kind: typeof kind === 'string' ? kind : (kind[at] ?? 'etcd-ts'),
        name: `m${at}`,
        peerPort,
        advertisedPeerPort: advertised[at] ?? peerPort,
        initialCluster,
        flags: [...flags, ...(memberFlags?.[at] ?? [])],
        syncDelayMs: typeof syncDelayMs === 'object' ? syncDelayMs[at] : syncDelayMs,
        servesTls,
        ...where,
      });
    });
    const failures: unknown[] = [];
    for (const started of await Promise.allSettled(starting)) {
      if (started.status === 'fulfilled') cluster.members.push(started.value);
      else failures.push(started.reason);
    }
    if (failures.length === 0) return cluster;
    await cluster.dispose();
    throw failures[0];
  }

  get endpoints(): string {
    return this.members.map(({ endpoint }) => endpoint).join(',');
  }

  client(member: MemberProcess): GrpcClient {
    let client = this.#clients.get(member);
    if (client === undefined) {
      client = grpcClient(member.endpoint);
      this.#clients.set(member, client);
    }
    return client;
  }

  async status(member: MemberProcess): Promise<MemberStatus> {
    const path = '/etcdserverpb.Maintenance/Status';
    const answer = await call(this.client(member), path, {}, PATIENT);
    return {
      id: String((answer['header'] as Fields)['memberId']),
      leader: String(answer['leader']),
      term: Number(answer['raftTerm']),
      applied: Number(answer['raftAppliedIndex']),
    };
  }

  /**
   * How long writes may have been unavailable since `term`, with default timeouts: 3 s for each
   * election. A split vote takes a further election.
   */
  async failoverMsMax(term: number, witness: MemberProcess): Promise<number> {
    return 3000 * ((await this.status(witness)).term - term);
  }

  /** The leader of the members given, of which all agree on it. */
  async leader(members = this.members): Promise<MemberProcess> {
    return until('the members agree on a leader', async () => {
      const found = await Promise.all(members.map((member) => this.status(member)));
      const leader = found[0]?.leader;
      const isAgreed = found.every((other) => other.leader === leader);
      return isAgreed && members[found.findIndex(({ id }) => id === leader)];
    });
  }

  /** Makes `member` the leader, unless it is already. */
  async moveLeader(member: MemberProcess, members = this.members): Promise<void> {
    const [leader, { id }] = [await this.leader(members), await this.status(member)];
    if (leader === member) return;
    await call(this.client(leader), '/etcdserverpb.Maintenance/MoveLeader', { targetID: id });
    assert.equal(await this.leader(members), member);
  }

  /** The hash of every member, when all have applied the same; fails when they differ. */
  async equalHash(members = this.members, metadata = PATIENT): Promise<string> {
    const path = '/etcdserverpb.Maintenance/HashKV';
    let seen: string[] = [];
    await until(
      () => `equal hashes, not ${seen.join(', ')}`,
      async () => {
        const answers = await Promise.all(
          members.map((member) => call(this.client(member), path, {}, metadata)),
        );
        seen = answers.map(({ hash, header }) => `${String(hash)} at ${revisionOf(header)}`);
        return new Set(seen).size === 1;
      },
    );
    this.checkNoDivergence();
    return seen[0] ?? '';
  }

  /** Fails if the divergence check of any member has found a difference since that member's start. */
  checkNoDivergence(): void {
    for (const { log } of this.members)
      assert.deepEqual(
        log.split('\n').filter((line) => line.includes('state differs from')),
        [],
      );
  }

  async dispose(): Promise<void> {
    for (const client of this.#clients.values()) client.close();
    await Promise.all(this.members.map((member) => member.dispose()));
    this.#slowLinks.dispose();
  }
}

function revisionOf(header: unknown): string {
  return String((header as Fields)['revision']);
}
