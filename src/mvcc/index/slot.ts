/**
 * A slot is a small integer that identifies a key while the index holds it. Slots are reused after
 * a compaction drops their key, so do not keep one across event loop turns.
 */
export type Slot = number;
export const NO_SLOT: Slot = -1;
