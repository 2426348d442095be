export {
  type BidiCall,
  type Call,
  SEND_BUFFER_BYTES_MAX,
  type ServerStreamCall,
  type ServiceMethod,
  type ServiceTable,
  type UnaryCall,
} from './call.ts';
export { CallCounters, type CallCounts, type MethodCounters } from './call-counters.ts';
export { Deadlines, type Expiring } from './deadlines.ts';
export type { CallRecorder, EndedCall, LateReplyRecorder } from './ended-calls.ts';
export { quotedText } from './go-text.ts';
export { GrpcServer, type GrpcServerPorts, messageBytesMax } from './grpc-server.ts';
export { type GzipCodec, GzipError } from './gzip-codec.ts';
export { type CallClient, type CallTarget, InProcessCall } from './in-process-call.ts';
export { framedMessage } from './message-prefix.ts';
export { MessageReader } from './message-reader.ts';
export { CallForwarder, type RelayPlan } from './relay/call-forwarder.ts';
export { type RelayedMethod, type RelayedTable, RelayServer } from './relay/relay-server.ts';
export { SharedMessages } from './relay/shared-messages.ts';
export type { GrpcStream } from './served-call.ts';
export type { CallMeter, CallOrigin } from './server-scope.ts';
export { prefixOrAbort, SpooledSender } from './spooled-sender.ts';
export { RpcError, type RpcFailure, StatusCode, type StatusCodeName } from './status.ts';
export { decodeStatusMessage } from './status-message.ts';
export { timeoutText } from './timeout.ts';
