/** The state that calls share per server, per method and per connection. */
import type { Clock } from '../base/ports/clock.ts';
import type { Call } from './call.ts';
import type { CallCounters, MethodCounters } from './call-counters.ts';
import type { Deadlines } from './deadlines.ts';
import type { EndedCall, EndedCalls } from './ended-calls.ts';
import type { GzipCodec } from './gzip-codec.ts';

/** Shared by all calls of a server. */
export interface ServerScope {
  /** The largest message that clients may send, in bytes, compressed or not. */
  readonly messageBytesMax: number;
  readonly counters: CallCounters;
  readonly deadlines: Deadlines;
  readonly ended: EndedCalls;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly gzip: GzipCodec;
  /** Receives exceptions that escape a handler or one of its listeners. Each is a bug. */
  readonly onHandlerError: (error: unknown, path: string) => void;
}

/** Shared by all calls of a method. */
export interface MethodScope {
  readonly path: string;
  readonly kind: EndedCall['kind'];
  readonly counters: MethodCounters;
  readonly server: ServerScope;
}

/** The client of a call. Shared by all calls of a connection. */
export interface CallOrigin {
  /** `address:port` of the client. */
  readonly peer: string;
  /** Common name of the client's verified certificate. */
  readonly clientCommonName: string | undefined;
  /** Set if the call did not arrive on a client port. */
  readonly via?: 'console' | undefined;
  readonly meter?: CallMeter | undefined;
}

/** Counts the calls of one connection. `user` is the caller, once it is known. */
export interface CallMeter {
  readonly id: string;
  started(path: string, call: Pick<Call, 'metadata'>): void;
  moved(bytes: number, user: string | undefined): void;
  failed(user: string | undefined): void;
}
