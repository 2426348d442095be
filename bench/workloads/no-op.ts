/** Calls to a method that does nothing, each with the body of a Put: what gRPC alone costs. */

import type { RequestKind } from '../load/request-set.ts';
import { checkHeader } from '../load/responses.ts';
import { NO_OP_PATH } from '../no-op/method.ts';
import type { KeySpace } from './key-space.ts';
import { type BuildRequest, putRequests } from './requests.ts';
import { closedLoop } from './unary.ts';
import type { LoadWorkload } from './workload.ts';

const CALL: RequestKind = {
  path: NO_OP_PATH,
  writes: false,
  streaming: false,
  check: checkHeader,
};

export const NO_OP: LoadWorkload = closedLoop(
  {
    kind: 'no-op',
    unit: 'calls',
    name: 'no-op',
    about: 'a method that does nothing, called with Puts',
  },
  noOpRequests,
);

function noOpRequests(space: KeySpace): BuildRequest {
  const put = putRequests(space);
  return (index) => ({ kind: CALL, body: put(index).body });
}
