/** Measures the snapshots that go to other members and come from them. */
import type { OutgoingSnapshot, SnapshotExchange } from '../../base/ports/peer-transport.ts';
import type { Message } from '../../pb/index.ts';
import type { CreateFile, StageState } from '../snapshot/ports.ts';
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

/** Measures from here until the snapshot is closed, sent or not. */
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

/** Makes files for received snapshots whose syncs are measured. */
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

/** Stages states whose last sync is measured, if they are received as a row stream. */
export function measuredKeeps(stage: StageState, syncs: OperationMeters): StageState {
  return async () => {
    const staged = await stage();
    return { ...staged, keep: (index) => syncs.measured(() => staged.keep(index)) };
  };
}
