/** The things that calls share: those of a server, of a method, of a connection. */
import type { Clock } from '../base/ports/clock.ts';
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
  /** Told of exceptions that escape a handler or one of its listeners: bugs, all of them. */
  readonly onHandlerError: (error: unknown, path: string) => void;
}

/** Shared by all calls of a method. */
export interface MethodScope {
  readonly path: string;
  readonly kind: EndedCall['kind'];
  readonly counters: MethodCounters;
  readonly server: ServerScope;
}

/** Where calls come from: shared by all calls of a connection. */
export interface CallOrigin {
  /** `address:port` of the client. */
  readonly peer: string;
  /** Common name of the client's verified certificate. */
  readonly clientCommonName: string | undefined;
  /** The way by which the call came, if not by a client port. */
  readonly via?: 'console' | undefined;
}
