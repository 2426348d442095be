/** Keys and values of the real-size workloads. They are computed when needed, and never stored. */
import { randomBytes } from 'node:crypto';
import { fromLatin1 } from '../../src/base/bytes.ts';
import { PutRequest } from '../../src/pb/index.ts';
import { generatedRequests, type RequestSource } from '../load/request-set.ts';
import { PUT } from './requests.ts';

export const PODS_PREFIX = '/registry/pods/';

export interface ObjectSet {
  readonly count: number;
  readonly valueBytes: number;
  /** The distance between the IDs of the objects; 1 unless given. */
  readonly stride?: number;
}

/** Odd, so that multiplying by it permutes the 32-bit integers. */
const SCATTER = 0x9e3779b1;

/** Distinct IDs below 2^32 have distinct keys, and consecutive IDs are far apart in key order. */
export function objectKey(prefix: string, id: number): Uint8Array {
  const name = String(Math.imul(id, SCATTER) >>> 0).padStart(10, '0');
  return fromLatin1(`${prefix}default/${name}`);
}

/**
 * Puts the objects cyclically, each time with new random bytes. The values of `KeySpace` overlap,
 * which a compressor could exploit at these sizes.
 */
export function objectPuts(
  { count, valueBytes, stride = 1 }: ObjectSet,
  prefix = PODS_PREFIX,
): RequestSource {
  return generatedRequests((index) => {
    const key = objectKey(prefix, (index % count) * stride);
    const request = PutRequest.create({ key, value: randomBytes(valueBytes) });
    return { kind: PUT, body: PutRequest.encode(request) };
  });
}
