export type { TreeCounters } from './counters.ts';
export { TREE_ERROR_TEXTS, TreeError } from './errors.ts';
export { EtcdV2Store, type StoreDocument } from './etcd-v2-store.ts';
export { indexOf, isRemoval, type TreeEvent } from './event.ts';
export type { Scope } from './history.ts';
export type { Listing } from './listing.ts';
export { type ExpiryNs, NO_EXPIRY, type NodeView, type V2Node } from './node.ts';
export { parentOf } from './paths.ts';
export {
  type CommittedRow,
  DRY_RUN_WRITES_MAX,
  FIRST_INDEX,
  type InvalidRow,
  Replica,
  type TreeChanges,
} from './replica.ts';
export type { AddRequest, DeleteRequest, SetRequest, WriteRequest } from './requests.ts';
export {
  AUTH_DIRECTORY,
  AUTH_ENABLED_KEY,
  AUTH_ENABLED_PATH,
  AUTH_ROOT_KEY,
  decodeAuthEnabled,
  INDEX_KEY,
  isRowKey,
  parseRowKey,
  ROW_END,
  ROW_PREFIX,
  ROW_SPAN,
  type Row,
} from './rows.ts';
export type { Watch } from './watchers.ts';
export { actionOf } from './writes.ts';
