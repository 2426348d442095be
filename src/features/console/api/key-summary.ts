/** Reads the values of many keys in slices, to find their size and any Kubernetes object. */
import { EMPTY_BYTES, keySuccessor, latin1 } from '../../../base/bytes.ts';
import type { MemberView } from '../../../member/runtime/member-view.ts';
import { clipped, type KeySpan } from '../../../mvcc/index.ts';
import { SummaryResponse } from '../../../pb/generated/console.ts';
import { KeyValue } from '../../../pb/index.ts';
import {
  hasStoragePrefix,
  isKubernetes,
  SIGNATURE_BYTES,
} from '../front-end/bytes/kubernetes-signature.ts';

/** Bounds the memory of one slice to this many values of the maximum size. */
const SLICE_KEYS = 64;

export function holdsKubernetes({ key, value }: Pick<KeyValue, 'key' | 'value'>): boolean {
  // Decoding every value would dominate the scan.
  if (value[0] !== 0x6b && value[0] !== 0x7b && value[0] !== 0xd9) return false;
  const name = latin1(key.subarray(0, SIGNATURE_BYTES));
  if (isKubernetes(name, latin1(value.subarray(0, SIGNATURE_BYTES)))) return true;
  return hasStoragePrefix(name) && isKubernetes(name, latin1(value));
}

/** The current values of those `keys` that exist. */
export async function currentValues(
  { store }: Pick<MemberView, 'store'>,
  keys: readonly Uint8Array[],
): Promise<KeyValue[]> {
  const revision = store.currentRevision;
  const rows = await store.valuesAt(keys.map((key) => ({ key, revision })));
  return rows.filter((row) => row !== undefined).map((row) => KeyValue.decode(row));
}

/** Stops at the first Kubernetes object. `pause` is awaited between slices, and may reject. */
export async function summarize(
  member: Pick<MemberView, 'store'>,
  spans: readonly KeySpan[],
  pause: () => Promise<unknown>,
): Promise<SummaryResponse> {
  const summary = SummaryResponse.create({ revision: member.store.currentRevision });
  for (let start = EMPTY_BYTES; ; await pause()) {
    const rest = clipped(spans, { start, end: undefined });
    const keys = member.store.browser.keys(rest, 0, SLICE_KEYS);
    const last = keys.at(-1);
    if (last === undefined) return summary;
    start = keySuccessor(last);
    for (const row of await currentValues(member, keys)) {
      if (holdsKubernetes(row)) return { ...summary, kubernetesKey: row.key };
      summary.keys++;
      summary.bytes += row.key.length + row.value.length;
      if (row.lease !== 0n) summary.leasedKeys++;
    }
  }
}
