/** Single calls around a load: where the store stands, and cleaning up. */
import {
  CompactionRequest,
  DefragmentRequest,
  DeleteRangeRequest,
  HashKVRequest,
  HashKVResponse,
  KVService,
  MaintenanceService,
  RangeRequest,
  RangeResponse,
  StatusRequest,
  StatusResponse,
} from '../../src/pb/index.ts';
import { BenchError } from '../bench-error.ts';
import { ClosedLoop } from './closed-loop.ts';
import { ConnectionGroup, type Endpoint } from './connection-group.ts';
import { RequestSet } from './request-set.ts';

/** What may take long: real etcd pauses 10 ms behind each 1000 revisions that it removes. */
export const LONG_STALL_MS = 300_000;
/** For a compaction, defragmentation or snapshot of tens of gigabytes. */
export const MAINTENANCE_MS_MAX = 1_800_000;

/** How much of the disk the store takes, and how much of that it needs. */
export interface StoreSize {
  readonly totalBytes: number;
  readonly inUseBytes: number;
}

export class ControlClient {
  readonly #endpoints: readonly Endpoint[];
  readonly #groups: readonly ConnectionGroup[];

  constructor(endpoints: readonly Endpoint[]) {
    this.#endpoints = endpoints.map(({ rootToken, ...endpoint }) => ({
      ...endpoint,
      token: rootToken ?? endpoint.token,
    }));
    this.#groups = this.#endpoints.map((endpoint) => new ConnectionGroup([endpoint], 1));
  }

  /** The store's revision, by a linearizable read through each endpoint: all give the same one. */
  async revision(): Promise<number> {
    const request = RangeRequest.create({ key: Uint8Array.of(0x78), countOnly: true });
    const body = RangeRequest.encode(request);
    const revisions = await Promise.all(
      this.#groups.map(async (group) => {
        const answer = await callOnce(group, KVService.methods.Range.path, body);
        return RangeResponse.decode(answer).header?.revision;
      }),
    );
    const [revision] = revisions;
    if (revision === undefined || revisions.some((other) => other !== revision)) {
      throw new BenchError('BENCH_REVISION', `the members are at ${revisions.join(', ')}`);
    }
    return revision;
  }

  /** Place of the member that leads, among the endpoints. Throws BENCH_LEADER. */
  async leader(): Promise<number> {
    // A server alone leads, and what has no status has no members either.
    if (this.#groups.length === 1) return 0;
    const found = await Promise.all(this.#groups.map(statusOf));
    const place = found.findIndex(({ header, leader }) => header?.memberId === leader);
    if (place >= 0 && found.every(({ leader }) => leader === found[place]?.leader)) return place;
    throw new BenchError('BENCH_LEADER', 'the members agree on no leader');
  }

  /** The latest term that a member knows: it grows with each election. */
  async term(): Promise<number> {
    const found = await Promise.all(this.#groups.map(statusOf));
    return Math.max(...found.map(({ raftTerm }) => raftTerm));
  }

  /** Deletes all keys in [key, rangeEnd). */
  async deleteRange(key: Uint8Array, rangeEnd: Uint8Array): Promise<void> {
    const request = DeleteRangeRequest.create({ key, rangeEnd });
    const body = DeleteRangeRequest.encode(request);
    const [group] = this.#groups;
    if (group !== undefined) await callOnce(group, KVService.methods.DeleteRange.path, body);
  }

  /** Of the first endpoint. */
  async size(): Promise<StoreSize> {
    const [group] = this.#groups;
    if (group === undefined) throw new BenchError('BENCH_OPTIONS', 'no endpoint');
    const { dbSize, dbSizeInUse } = await statusOf(group);
    return { totalBytes: dbSize, inUseBytes: dbSizeInUse };
  }

  /** The number of keys in [key, rangeEnd), by a linearizable read through the first endpoint. */
  async count(key: Uint8Array, rangeEnd: Uint8Array): Promise<number> {
    const body = RangeRequest.encode(RangeRequest.create({ key, rangeEnd, countOnly: true }));
    return RangeResponse.decode(await this.#longCall(KVService.methods.Range.path, body)).count;
  }

  /**
   * The KV hash at `atRevision`, which must be the same on all members. Without a revision, call it
   * while nothing is written. Throws BENCH_ANSWER.
   */
  async hash(atRevision?: number): Promise<number> {
    const revision = atRevision ?? (await this.revision());
    const body = HashKVRequest.encode({ revision: atRevision ?? 0 });
    const { path } = MaintenanceService.methods.HashKV;
    const responses = await Promise.all(
      this.#endpoints.map(async (_, at) =>
        HashKVResponse.decode(await this.#longCall(path, body, at)),
      ),
    );
    const hashes = responses.map(({ hash }) => hash);
    if (new Set(hashes).size === 1) return hashes[0] as number;
    const text = `the members have different KV hashes at revision ${revision}: ${hashes.join(', ')}`;
    throw new BenchError('BENCH_ANSWER', text);
  }

  /** True if the first endpoint rejects a read at `revision` as compacted. */
  async isCompacted(revision: number): Promise<boolean> {
    const request = RangeRequest.create({ key: Uint8Array.of(0x78), revision });
    try {
      await this.#longCall(KVService.methods.Range.path, RangeRequest.encode(request));
      return false;
    } catch (error) {
      if (error instanceof BenchError && error.message.includes('has been compacted')) return true;
      throw error;
    }
  }

  /** Compacts as a kube-apiserver does: the response does not wait for the removal of the history. */
  async compact(revision: number): Promise<void> {
    const request = CompactionRequest.create({ revision });
    await this.#longCall(KVService.methods.Compact.path, CompactionRequest.encode(request));
  }

  /** Resolves when the history up to `revision` is off the disk of the member asked. */
  async compactPhysically(revision: number): Promise<void> {
    const request = CompactionRequest.create({ revision, physical: true });
    await this.#longCall(KVService.methods.Compact.path, CompactionRequest.encode(request));
  }

  /** Resolves when the first endpoint's store is defragmented. */
  async defragment(): Promise<void> {
    await this.#longCall(
      MaintenanceService.methods.Defragment.path,
      DefragmentRequest.encode(DefragmentRequest.create({})),
    );
  }

  close(): void {
    for (const group of this.#groups) group.close();
  }

  async #longCall(path: string, body: Uint8Array, member = 0): Promise<Uint8Array> {
    const group = new ConnectionGroup(this.#endpoints.slice(member), 1, MAINTENANCE_MS_MAX);
    try {
      return await callOnce(group, path, body);
    } finally {
      group.close();
    }
  }
}

export async function statusOf(group: ConnectionGroup): Promise<StatusResponse> {
  const body = StatusRequest.encode(StatusRequest.create({}));
  return StatusResponse.decode(await callOnce(group, MaintenanceService.methods.Status.path, body));
}

/** Makes one call on the first connection of the group; gives the answer. */
export async function callOnce(
  group: ConnectionGroup,
  path: string,
  body: Uint8Array,
): Promise<Uint8Array> {
  let answer = new Uint8Array(0);
  const check = (bytes: Uint8Array, start: number, end: number): void => {
    answer = bytes.slice(start, end);
  };
  const kind = { path, writes: false, streaming: false, check };
  await new ClosedLoop(group, 1, new RequestSet(1, () => ({ kind, body }))).run(1);
  return answer;
}

/** {@link ControlClient.revision} on connections of its own. */
export function revisionOf(endpoints: readonly Endpoint[]): Promise<number> {
  return withControl(endpoints, (control) => control.revision());
}

/** Runs `action` with a new client, and closes it: a client does not reconnect after a restart. */
export async function withControl<T>(
  endpoints: readonly Endpoint[],
  action: (control: ControlClient) => Promise<T>,
): Promise<T> {
  const control = new ControlClient(endpoints);
  try {
    return await action(control);
  } finally {
    control.close();
  }
}
