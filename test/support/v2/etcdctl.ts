/** The etcdctl for tests of the v2 API. */

import { execFileSync } from 'node:child_process';
import { skipWithout } from '../prerequisites.ts';
import { etcdctls } from '../processes.ts';

/** The newest etcdctl here that supports `ETCDCTL_API=2`, if any. */
export const V2_ETCDCTL: string | undefined = etcdctls().find((path) =>
  /etcdctl version: 3\.[45]\./.test(execFileSync(path, ['version'], { encoding: 'utf8' })),
);

/** For the `skip` option of a test that needs {@link V2_ETCDCTL}. */
export const V2_ETCDCTL_SKIP: string | false =
  V2_ETCDCTL === undefined &&
  skipWithout('etcdctl-v2', 'needs etcdctl 3.4 or 3.5: 3.6 removed ETCDCTL_API=2');

/** A stall can outlast the defaults, which are 2 s for a request and 5 s for a command. */
export const V2_ETCDCTL_TIMEOUTS = ['--timeout=20s', '--total-timeout=20s'] as const;
