export { BATCH_NUMBER_KEY } from './backend/batch-marker.ts';
export { type BackendMeta, loadMeta, MetaKey } from './backend/meta.ts';
export { type RevisionKey, readRevisionKey, revisionKey } from './backend/revision-key.ts';
export {
  checkDeleteRangeRequest,
  checkPutRequest,
  checkRangeRequest,
  checkRangeStreamRequest,
  checkTxnRequest,
  isPlainGet,
} from './check-request.ts';
export { MvccError, type MvccErrorCode, type OrMvccError } from './errors.ts';
export type { LocalHash, RevisionHash, StoreHash } from './hash/hashes.ts';
export { type HashedRows, hashRows } from './hash/rows-hash.ts';
export { clipped, KeyBrowser, type ListedKey, prefixSpan, without } from './key-browser.ts';
export { KeyIndex, type KeySpan, NO_SLOT } from './key-index.ts';
export type { Caller, ChangeSink, RangeOutlet, RangeOutline } from './ports.ts';
export { keyOrSpan } from './range/key-or-span.ts';
export { RangeBudget } from './range/range-budget.ts';
export { hasRevisionFilter, keysToFetch } from './range/range-order.ts';
export type { RangePart } from './range/range-query.ts';
export type { RangeResult } from './range/range-reader.ts';
export {
  EncodedRangeResponse,
  encodeGetResponse,
  encodeRangeEnds,
} from './range/range-response.ts';
export { RowPages } from './range/row-pages.ts';
export type { ResponseRoom } from './response-room.ts';
export { decodeRow } from './restore.ts';
export { bumpMax, REVISION_MAX, revisionTooHigh } from './revision-limits.ts';
export { type SharedRowsMemory, SharedRowsReader, SharedRowsWriter } from './shared-rows.ts';
export { Store } from './store.ts';
export type { StoreCounters } from './store-counters.ts';
export {
  type CompactedPart,
  type CompactionObserver,
  type FinishedCompaction,
  STORE_OPTIONS_DEFAULT,
  type StoreOptions,
} from './store-ports.ts';
export { leavesStoreIntact } from './store-work.ts';
export { holdsForRow, readsRow } from './txn/compare.ts';
export { delimited, encodeResponse, responseBytes } from './txn/long-responses.ts';
export { type NamedKeys, readsPrevious } from './txn/previous-values.ts';
export { isReadTxn, isSerializableTxn, txnsIn } from './txn/txn-request.ts';
export { type Usage, usedBytes, type VisitUsage, walkUsage } from './usage/key-usage.ts';
export type { PrefixCount } from './usage/prefix-counts.ts';
export { type PrefixShare, PrefixShares, prefixText } from './usage/prefix-shares.ts';
export { UsageReporter } from './usage/usage-reporter.ts';
export { ValueCache } from './value-cache.ts';
export {
  BacklogMemory,
  type DeliveryObserver,
  EVENT_ENVELOPE_BYTES,
  type HistoryPace,
  type HistorySize,
  RESPONSE_BYTES_MAX,
  ResponseBacklog,
  type Restriction,
  type ResumptionLimits,
  requestedKeys,
  type WatchCounts,
  WatchHub,
  type WatchHubOptions,
  type WatchStream,
} from './watch/index.ts';
export type { UntilSynced } from './write-buffer.ts';
export { WriteBuffer } from './write-buffer.ts';
