/** Times the snapshots sent to and received from other members. */
import type { OutgoingSnapshot, SnapshotExchange } from '../../base/ports/peer-transport.ts';
import type { Message } from '../../pb/index.ts';
import type { CreateFile, StageState } from '../state-transfer/ports.ts';
import type { MemberMeters } from './member-meters.ts';
import type { OperationMeters } from './operation-meters.ts';

export function measuredExchange(
  exchange: SnapshotExchange<Message>,
  meters: Pick<MemberMeters, 'snapshots' | 'receivedSnapshots'>,
): SnapshotExchange<Message> {
  return {
    open: async (...args) => measuredOutgoing(await exchange.open(...args), meters.snapshots),
    save: (...args) => meters.receivedSnapshots.measured(() => exchange.save(...args)),
  };
}

/** Times the snapshot from now until it is closed, whether or not it was sent. */
function measuredOutgoing(
  outgoing: OutgoingSnapshot<Message>,
  meters: OperationMeters,
): OutgoingSnapshot<Message> {
  let end = (): void => undefined;
  void meters.measured(
    () =>
      new Promise<void>((resolve) => {
        end = resolve;
      }),
  );
  return {
    ...outgoing,
    close: () => {
      end();
      return outgoing.close();
    },
  };
}

/** Wraps `createFile` to time the fsyncs of received snapshot files. */
export function measuredSyncs(createFile: CreateFile, syncs: OperationMeters): CreateFile {
  return async (path) => {
    const file = await createFile(path);
    return {
      append: (bytes) => file.append(bytes),
      sync: () => syncs.measured(() => file.sync()),
      close: () => file.close(),
    };
  };
}

/** Wraps `stage` to time the final sync of a snapshot that is received as a row stream. */
export function measuredStaging(stage: StageState, syncs: OperationMeters): StageState {
  return async () => {
    const staged = await stage();
    return { ...staged, keep: (index) => syncs.measured(() => staged.keep(index)) };
  };
}
