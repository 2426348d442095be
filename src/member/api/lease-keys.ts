/**
 * Encodes and decodes LeaseTimeToLive responses. A lease can have millions of keys, which the
 * generated codecs would handle in one turn.
 */
import type { Chunks } from '../../base/chunks.ts';
import type { LeaseId } from '../../base/ids.ts';
import type { LeaseInfo } from '../../lease/index.ts';
import { delimited, RowPages, type Store } from '../../mvcc/index.ts';
import { LeaseTimeToLiveResponse, Reader, type ResponseHeader } from '../../pb/index.ts';

/** Tags of the fields of LeaseTimeToLiveResponse. */
const TTL_TAG = 0x18;
const GRANTED_TTL_TAG = 0x20;
const KEYS_TAG = 0x2a;
/** Tag of the only field of LeaseInternalResponse. */
const RESPONSE_TAG = 0x0a;

/** Must be called in the turn in which the lessor returned `lease`. */
export async function encodeTimeToLive(
  { header, ID }: { readonly header: ResponseHeader; readonly ID: LeaseId },
  lease: LeaseInfo,
  store: Pick<Store, 'visitKeys'>,
): Promise<Chunks> {
  const keys = new RowPages(KEYS_TAG);
  await store.visitKeys(lease.keys, (key) => keys.add(key, keys.length));
  const { remainingTtlS: TTL, grantedTtlS: grantedTTL } = lease;
  const head = LeaseTimeToLiveResponse.encode({ header, ID, TTL, grantedTTL, keys: [] });
  return [head, ...keys.chunks()];
}

/** Wraps an encoded LeaseTimeToLiveResponse in the message that a leader sends to a follower. */
export function encodeInternalResponse(response: Chunks): Chunks {
  return delimited(RESPONSE_TAG, response);
}

/**
 * Decodes a LeaseInternalResponse; undefined if it is empty. The keys are validated now, and read
 * during the iteration. Throws WireError.
 */
export function decodeInternalResponse(bytes: Uint8Array): LeaseInfo | undefined {
  const [response] = fieldsOf(bytes, RESPONSE_TAG);
  if (response === undefined) return undefined;
  const lease = { remainingTtlS: 0, grantedTtlS: 0, keys: fieldsOf(response, KEYS_TAG) };
  for (const reader = new Reader(response); !reader.done;) {
    const tag = reader.tag();
    if (tag === TTL_TAG) lease.remainingTtlS = reader.int64Counter();
    else if (tag === GRANTED_TTL_TAG) lease.grantedTtlS = reader.int64Counter();
    else reader.skipUnknown(tag, []);
  }
  return lease;
}

/** The values of all length-delimited fields of `message` with the tag `fieldTag`. */
function* fieldsOf(message: Uint8Array, fieldTag: number): Iterable<Uint8Array> {
  for (const reader = new Reader(message); !reader.done;) {
    const tag = reader.tag();
    if (tag === fieldTag) yield reader.bytes();
    else reader.skipUnknown(tag, []);
  }
}
