export type { HistorySize } from './catch-up.ts';
export { EVENT_ENVELOPE_BYTES, RESPONSE_BYTES_MAX } from './pass-events.ts';
export { BacklogMemory, ResponseBacklog, type ResponseSink } from './response-backlog.ts';
export type { MemberHeader } from './response-encoder.ts';
export { type WatchCounts, WatchHub, type WatchHubOptions } from './watch-hub.ts';
export type { ResumptionLimits, WatchStream } from './watch-stream.ts';
export type { DeliveryObserver } from './watcher-groups.ts';
export type { HistoryPace } from './watcher-spec.ts';
export { type Restriction, requestedKeys } from './watcher-spec.ts';
