/**
 * A reader of rows _lends_ them: it reuses their memory after the call. Code that keeps a row
 * declares it as {@link OwnedBytes}, so that the compiler rejects a lent one.
 */

declare const OWNED: unique symbol;

/** Bytes that are never overwritten. */
export type OwnedBytes = Uint8Array & { readonly [OWNED]: true };

/** Shorter bytes are cheaper to copy than to share. */
export const LASTING_BYTES_MIN = 4096;

/** Allocating one promises that it holds a single value, which is written once. */
export class LastingBuffer extends ArrayBuffer {}

/** Whether a long value can be kept without a copy, and then keeps nothing else alive. */
export function isLasting(view: Uint8Array): view is OwnedBytes {
  return view.length >= LASTING_BYTES_MIN && view.buffer instanceof LastingBuffer;
}

/** The bytes of a lent view, for any length of time. A long result {@link isLasting}. */
export function owned(view: Uint8Array): OwnedBytes {
  if (isLasting(view)) return view;
  if (view.length < LASTING_BYTES_MIN) return new Uint8Array(view) as OwnedBytes;
  const skew = skewOf(view);
  const copy = new Uint8Array(new LastingBuffer(skew + view.length), skew);
  copy.set(view);
  return copy as OwnedBytes;
}

/** V8 copies from shared memory byte by byte, unless both sides are this far from an aligned offset. */
export function skewOf(view: Uint8Array): number {
  return view.byteOffset % 8;
}
