/** Maintenance.Snapshot: streams the backend as an etcd database file, followed by its SHA-256. */
import { BackendError } from '../../base/ports/backend.ts';
import { RpcError, type RpcFailure, type ServerStreamCall } from '../../grpc/index.ts';
import { SnapshotRequest, SnapshotResponse, Writer } from '../../pb/index.ts';
import type { MemberView } from '../runtime/member-view.ts';
import type { StateSnapshot } from '../state-transfer/state-snapshot.ts';
import { decoded, type ServiceEntry } from './decoded-request.ts';
import { PacedSender } from './paced-sender.ts';
import { failureOf, unexpectedFailure } from './rpc-errors.ts';

/** Limit for concurrent Snapshot calls, since each pins a backend snapshot. More are rejected. */
export const SNAPSHOT_CALLS_MAX = 8;

const EMPTY: SnapshotResponse = SnapshotResponse.create();
/** The tag of field 3, the blob, with wire type 2. */
const BLOB_TAG = (3 << 3) | 2;

type SnapshotSource = Pick<
  MemberView,
  'stateSnapshot' | 'meters' | 'requestFailed' | 'v2Protection'
>;

export function snapshotService(member: SnapshotSource): ServiceEntry[] {
  let calls = 0;
  const serve = async (call: ServerStreamCall): Promise<void> => {
    calls++;
    await new SnapshotCall(call, member).serve();
    calls--;
  };
  const handler = (call: ServerStreamCall, bytes: Uint8Array): void => {
    const request = decoded(SnapshotRequest, bytes, 'stream');
    if (request instanceof RpcError) call.fail(request);
    else if (member.v2Protection.forbidsSnapshots) call.fail(failureOf('API_V2_SNAPSHOT'));
    else if (calls >= SNAPSHOT_CALLS_MAX) call.fail(failureOf('SERVER_TOO_MANY_REQUESTS'));
    else void serve(call);
  };
  return [['/etcdserverpb.Maintenance/Snapshot', { kind: 'server-stream', handler }]];
}

/** BACKEND_CLOSED is expected: at shutdown, or when a received snapshot replaces the backend. */
function snapshotFailure(error: unknown, member: SnapshotSource): RpcFailure {
  const isClosed = error instanceof BackendError && error.code === 'BACKEND_CLOSED';
  return isClosed ? failureOf('SERVER_STOPPED') : unexpectedFailure(error, member);
}

class SnapshotCall {
  readonly #call: ServerStreamCall;
  readonly #member: SnapshotSource;
  readonly #sender: PacedSender;
  readonly #writer = new Writer();

  constructor(call: ServerStreamCall, member: SnapshotSource) {
    this.#call = call;
    this.#member = member;
    this.#sender = new PacedSender(call);
  }

  async serve(): Promise<void> {
    try {
      const snapshot = await this.#member.stateSnapshot();
      try {
        // v2 auth may have been enabled while the snapshot was prepared.
        if (this.#member.v2Protection.forbidsSnapshots)
          this.#call.fail(failureOf('API_V2_SNAPSHOT'));
        else await this.#member.meters.snapshots.measured(() => this.#send(snapshot));
      } finally {
        await snapshot.close();
      }
    } catch (error) {
      this.#call.fail(snapshotFailure(error, this.#member));
    }
  }

  async #send(snapshot: StateSnapshot): Promise<void> {
    const version = snapshot.facts.storageVersion ?? '';
    let remainingBytes = snapshot.sizeBytes;
    for await (const blob of snapshot.chunks()) {
      if (this.#call.cancelled) return;
      remainingBytes -= blob.length;
      await this.#sender.send(this.#encode({ ...EMPTY, remainingBytes, blob, version }));
    }
    await this.#sender.send(this.#encode({ ...EMPTY, blob: snapshot.digest(), version }));
    this.#call.end();
  }

  /**
   * Encodes a response as chunks, without copying its blob. Copying every blob would create as much
   * garbage as the database is large.
   */
  #encode({ remainingBytes, blob, version }: SnapshotResponse): Uint8Array[] {
    const writer = this.#writer;
    writer.reset();
    writer.uint32(blob.length);
    writer.tag(BLOB_TAG);
    SnapshotResponse.write({ ...EMPTY, remainingBytes }, writer);
    return [writer.finish(), blob, SnapshotResponse.encode({ ...EMPTY, version })];
  }
}
