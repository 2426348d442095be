/** Opens RangeStream calls on a simulated member, and decodes their chunks. */
import assert from 'node:assert/strict';
import { utf8Bytes } from '../../../src/base/utf8.ts';
import { RangeRequest, type RangeResponse, RangeStreamResponse } from '../../../src/pb/index.ts';
import type { SimMember } from '../../sim/sim-member.ts';
import type { FakeBidiCall } from './fake-calls.ts';

export const RANGE_STREAM = '/etcdserverpb.KV/RangeStream';

/** Opens a stream, by default over the keys with the prefix `k`. */
export function rangeStream(sim: SimMember, fields: Partial<RangeRequest> = {}): FakeBidiCall {
  const keys = { key: utf8Bytes('k'), rangeEnd: utf8Bytes('l') };
  return sim.serverStream(RANGE_STREAM, RangeRequest, RangeRequest.create({ ...keys, ...fields }));
}

/** The client reads all chunks that were sent. */
export function takeChunks(call: FakeBidiCall): RangeResponse[] {
  return call
    .take()
    .map((bytes) => RangeStreamResponse.decode(bytes).rangeResponse ?? assert.fail('no response'));
}

/** Merges chunks as protobuf would: all `kvs`, and the other fields from the last chunk. */
export function merged(chunks: readonly RangeResponse[]): RangeResponse {
  const last = chunks.at(-1) ?? assert.fail('no chunk');
  return { ...last, kvs: chunks.flatMap(({ kvs }) => kvs) };
}
