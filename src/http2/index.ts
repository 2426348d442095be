export type { ByteSink, Written } from './byte-sink.ts';
export { Http2Connection } from './connection.ts';
export { ErrorCode } from './error-code.ts';
export { FLOOD_LIMITS } from './flood-guard.ts';
export { FRAME_HEADER_BYTES, FrameType, readU31, writeFrameHeader } from './frame.ts';
export { MemoryBudget } from './memory-budget.ts';
export { READ_TURN_MS_MAX, ReadTurn } from './read-turn.ts';
export { HEADER_LIST_BYTES_MAX } from './settings.ts';
export { type Http2Options, type Http2Ports, Http2Shared } from './shared.ts';
export {
  type Http2Stream,
  type RequestField,
  type RequestHead,
  SEND_BUFFER_BYTES,
  type StreamAcceptor,
  type StreamUser,
} from './stream-port.ts';
