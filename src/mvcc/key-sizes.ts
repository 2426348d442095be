/** Reports the sizes of all live keys by walking the index in slices, in constant memory. */
import { EMPTY_BYTES } from '../base/bytes.ts';
import { REVISION_KEY_BYTES } from './backend/revision-key.ts';
import type { StorePorts } from './store-ports.ts';

/** Keys are truncated to this length for {@link VisitKey}. */
export const KEY_START_BYTES_MAX = 256;

/** Receives the first {@link KEY_START_BYTES_MAX} bytes of a key, and the size of its row. */
export type VisitKey = (keyStart: Uint8Array, rowBytes: number) => void;

export interface KeySizesOptions {
  readonly sliceKeysMax: number;
  /** Checked once per turn. The walk stops if it returns false. */
  readonly shouldContinue: () => boolean;
}

/**
 * Visits the live keys in byte order. This is not a snapshot: each key is seen as it is when the
 * walk reaches it. Returns false if it was stopped early.
 */
export async function walkKeySizes(
  ports: Pick<StorePorts, 'index' | 'yieldTurn'>,
  { sliceKeysMax, shouldContinue }: KeySizesOptions,
  visit: VisitKey,
): Promise<boolean> {
  for (let from: Uint8Array | undefined = EMPTY_BYTES; from !== undefined; ) {
    await ports.yieldTurn();
    if (!shouldContinue()) return false;
    const { index } = ports;
    from = index.walk({ start: from, end: undefined }, sliceKeysMax, (slot) => {
      if (!index.isLive(slot)) return;
      visit(index.key(slot, KEY_START_BYTES_MAX), REVISION_KEY_BYTES + index.rowBytes(slot));
    });
  }
  return true;
}
