/** Keys and users of the v2 API over HTTP, on a tree that no cluster has to agree to. */
import assert from 'node:assert/strict';
import { AuthHandler } from '../../../src/features/v2/http/auth-handler.ts';
import { V2Callers } from '../../../src/features/v2/http/caller.ts';
import { KeysHandler } from '../../../src/features/v2/http/keys-handler.ts';
import { V2Api } from '../../../src/features/v2/http/v2-api.ts';
import { TreeAuth } from '../../../src/features/v2/tree-auth.ts';
import type { Passwords } from '../../../src/member/authn/passwords.ts';
import { Cluster } from '../../../src/member/cluster/cluster.ts';
import { clusterId, memberId } from '../../../src/member/cluster/ids.ts';
import { ServedHttp } from '../server/served-http.ts';
import { LocalTree } from './local-tree.ts';

const LOCAL = memberId(['http://localhost:2380'], 'etcd-cluster');
const CLUSTER = clusterId([LOCAL]);
const RAFT = {
  term: 2,
  leader: LOCAL,
  isLeader: true,
  hasReads: false,
  committedIndex: 9,
  appliedIndex: 9,
};

/** Keeps passwords as they are. */
const PLAIN: Passwords = {
  hash: (password) => Promise.resolve(btoa(password)),
  check: ({ password, hash: stored }) =>
    Promise.resolve(stored !== undefined && Buffer.from(stored).toString() === password),
};

export interface ServedV2 {
  readonly http: ServedHttp;
  readonly tree: LocalTree;
  readonly bugs: readonly unknown[];
  readonly clusterId: string;
}

export async function servedV2(): Promise<ServedV2> {
  const tree = new LocalTree();
  const auth = new TreeAuth({ tree, passwords: PLAIN });
  const callers = new V2Callers(auth, { trustsCommonNames: false });
  const unasked = (): never => assert.fail('a member answers that');
  const writer = { put: unasked, remove: unasked };
  const cluster = new Cluster({ cluster: CLUSTER, local: LOCAL }, writer);
  const member = { cluster, raft: RAFT };
  const bugs: unknown[] = [];
  const reportBug = (error: unknown): void => void bugs.push(error);
  const api = new V2Api({
    reportBug,
    keys: new KeysHandler({ tree, member, failureText: String, callers, reportBug }),
    auth: new AuthHandler({ auth, callers, reportBug, clusterId: CLUSTER }),
    members: { serve: unasked, serveMachines: unasked },
    stats: { serve: unasked },
  });
  const http = await ServedHttp.open((request, response) => api.serve(request, response));
  return { http, tree, bugs, clusterId: CLUSTER.toString(16) };
}
