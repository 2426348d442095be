/**
 * Maintenance.Snapshot: sends the state of this member as a database file, and then its SHA-256.
 */
import { BackendError } from '../../base/ports/backend.ts';
import { RpcError, type RpcFailure, type ServerStreamCall } from '../../grpc/index.ts';
import { SnapshotRequest, SnapshotResponse, Writer } from '../../pb/index.ts';
import type { MemberView } from '../member/member-view.ts';
import type { StateSnapshot } from '../snapshot/state-snapshot.ts';
import { decoded, type ServiceEntry } from './decoded-request.ts';
import { PacedSender } from './paced-sender.ts';
import { failureOf, unexpectedFailure } from './rpc-errors.ts';

/**
 * Snapshots that can be sent to clients at a time; a further call is refused, since each one pins a
 * state.
 */
export const SNAPSHOT_CALLS_MAX = 8;

const NOTHING: SnapshotResponse = SnapshotResponse.create();
/** The tag of field 3, the blob, with wire type 2. */
const BLOB_TAG = (3 << 3) | 2;

type SnapshotSource = Pick<MemberView, 'stateSnapshot' | 'meters' | 'requestFailed'>;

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
    else if (calls >= SNAPSHOT_CALLS_MAX) call.fail(failureOf('SERVER_TOO_MANY_REQUESTS'));
    else void serve(call);
  };
  return [['/etcdserverpb.Maintenance/Snapshot', { kind: 'server-stream', handler }]];
}

/** The failure for an error. The state may be closed: at a stop, or when a snapshot replaces it. */
function failureBy(error: unknown, member: SnapshotSource): RpcFailure {
  const isPutAway = error instanceof BackendError && error.code === 'BACKEND_CLOSED';
  return isPutAway ? failureOf('SERVER_STOPPED') : unexpectedFailure(error, member);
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
        await this.#member.meters.snapshots.measured(() => this.#send(snapshot));
      } finally {
        await snapshot.close();
      }
    } catch (error) {
      this.#call.fail(failureBy(error, this.#member));
    }
  }

  async #send(snapshot: StateSnapshot): Promise<void> {
    const version = snapshot.facts.storageVersion ?? '';
    let remainingBytes = snapshot.sizeBytes;
    for await (const blob of snapshot.chunks()) {
      if (this.#call.cancelled) return;
      remainingBytes -= blob.length;
      await this.#sender.send(this.#pieces({ ...NOTHING, remainingBytes, blob, version }));
    }
    await this.#sender.send(this.#pieces({ ...NOTHING, blob: snapshot.digest(), version }));
    this.#call.end();
  }

  /**
   * Encodes a message around its blob. Copying all blobs would make garbage as large as the
   * database.
   */
  #pieces({ remainingBytes, blob, version }: SnapshotResponse): Uint8Array[] {
    const writer = this.#writer;
    writer.reset();
    writer.uint32(blob.length);
    writer.tag(BLOB_TAG);
    SnapshotResponse.write({ ...NOTHING, remainingBytes }, writer);
    return [writer.finish(), blob, SnapshotResponse.encode({ ...NOTHING, version })];
  }
}
