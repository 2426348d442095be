import type { EndedCall } from '../../../src/grpc/index.ts';

/** A successful put, with the fields in `part` overridden. */
export function endedCall(part: Partial<EndedCall>): EndedCall {
  return {
    path: '/etcdserverpb.KV/Put',
    kind: 'unary',
    peer: '192.0.2.1:7',
    clientCommonName: undefined,
    user: undefined,
    reads: undefined,
    startMs: 0,
    request: undefined,
    response: undefined,
    failure: undefined,
    metadata: () => undefined,
    ...part,
  };
}
