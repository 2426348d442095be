/** Sizes of all live keys: a walk along the index in slices, which keeps nothing. */
import { EMPTY_BYTES } from '../base/bytes.ts';
import { REVISION_KEY_BYTES } from './backend/revision-key.ts';
import type { StorePorts } from './store-ports.ts';

/** Most bytes of a key that {@link VisitKey} is told. */
export const KEY_START_BYTES_MAX = 256;

/** Told of a key by its first {@link KEY_START_BYTES_MAX} bytes, and of the bytes of its row. */
export type VisitKey = (keyStart: Uint8Array, rowBytes: number) => void;

export interface KeySizesOptions {
  readonly sliceKeysMax: number;
  /** Asked once a turn; the walk ends early when it says no. */
  readonly goesOn: () => boolean;
}

/**
 * Visits the live keys in byte order, each as it is when the walk comes by. False when it ended
 * early.
 */
export async function walkKeySizes(
  ports: Pick<StorePorts, 'index' | 'yieldTurn'>,
  { sliceKeysMax, goesOn }: KeySizesOptions,
  visit: VisitKey,
): Promise<boolean> {
  for (let from: Uint8Array | undefined = EMPTY_BYTES; from !== undefined; ) {
    await ports.yieldTurn();
    if (!goesOn()) return false;
    const { index } = ports;
    from = index.walk({ start: from, end: undefined }, sliceKeysMax, (slot) => {
      if (!index.isLive(slot)) return;
      visit(index.key(slot, KEY_START_BYTES_MAX), REVISION_KEY_BYTES + index.rowBytes(slot));
    });
  }
  return true;
}
