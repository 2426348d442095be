/**
 * Monotonic reads (`--experimental-serializable-ordering`): if a member responds with an older
 * revision than clients have seen, the range is retried as a linearizable read.
 */

import type { Revision } from '../../base/ids.ts';
import { RpcError } from '../../grpc/index.ts';
import { decoded } from '../../member/api/decoded-request.ts';
import { KVService, RangeRequest, RangeResponse } from '../../pb/index.ts';
import type { Upstream, UpstreamCall, UpstreamEvents, UpstreamOptions } from './upstream.ts';

const RANGE = KVService.methods.Range.path;

export class Ordered implements Upstream {
  readonly #upstream: Upstream;
  /** The highest revision that any client has seen in a range response. */
  #newest: Revision = 0;

  constructor(upstream: Upstream) {
    this.#upstream = upstream;
  }

  async call(path: string, request: Uint8Array, options: UpstreamOptions): Promise<Uint8Array> {
    if (path !== RANGE) return this.#upstream.call(path, request, options);
    // The first range is linearizable: what clients saw before the proxy started is unknown.
    if (this.#newest > 0) {
      const response = await this.#upstream.call(path, request, options);
      if (this.#acceptRevision(response)) return response;
    }
    const range = decoded(RangeRequest, request, 'unary');
    if (range instanceof RpcError) throw range;
    const linearizable = RangeRequest.encode({ ...range, serializable: false });
    const response = await this.#upstream.call(path, linearizable, options);
    this.#acceptRevision(response);
    return response;
  }

  #acceptRevision(response: Uint8Array): boolean {
    const revision = RangeResponse.decode(response).header?.revision ?? 0;
    const isInOrder = revision >= this.#newest;
    if (isInOrder) this.#newest = revision;
    return isInOrder;
  }

  open(path: string, options: UpstreamOptions, events: UpstreamEvents): UpstreamCall {
    return this.#upstream.open(path, options, events);
  }
}
