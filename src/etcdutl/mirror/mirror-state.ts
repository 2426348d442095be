/** The value of the state key, which every txn of a mirror writes at the destination. */
import type { Revision } from '../../base/ids.ts';
import { parseLike } from '../../base/parse-like.ts';
import { utf8Bytes, utf8Text } from '../../base/utf8.ts';

export interface MirrorState {
  /** The source's cluster ID and prefix. */
  readonly source: string;
  /** The source's revision from which to resume. */
  readonly revision: Revision;
  /**
   * A revision of the destination. The mirror has written each key that is no newer than this, or
   * has the revision of the state key itself (MIRROR-I1).
   */
  readonly checked: Revision;
  /** Tells the writes of two processes apart. */
  readonly run: string;
}

const MODEL: MirrorState = { source: '', revision: 0, checked: 0, run: '' };

export function encodeState(state: MirrorState): Uint8Array {
  return utf8Bytes(JSON.stringify(state));
}

export function decodeState(value: Uint8Array): MirrorState | undefined {
  return parseLike(MODEL, utf8Text(value) ?? '');
}
