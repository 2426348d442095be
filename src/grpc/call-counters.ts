/** Counters for the gRPC metrics. They are plain numbers, so that counting is cheap. */
import { Histogram } from '../base/histogram.ts';
import { StatusCode } from './status.ts';

/** Buckets of `grpc_server_handling_seconds`: the defaults of the Prometheus client libraries. */
const HANDLING_BOUNDS_S = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

/** Counts the calls of one method. */
export class MethodCounters {
  started = 0;
  receivedMessages = 0;
  sentMessages = 0;
  /** Completed calls, indexed by status code. */
  readonly ended: number[] = Object.values(StatusCode).map(() => 0);
  /** Durations of calls in seconds; undefined when they are not measured. */
  readonly handling: Histogram | undefined;

  constructor(hasExtensiveMetrics: boolean) {
    this.handling = hasExtensiveMetrics ? new Histogram(HANDLING_BOUNDS_S) : undefined;
  }

  take(): MethodCounts {
    const { started, receivedMessages, sentMessages } = this;
    const ended = [...this.ended];
    this.started = this.receivedMessages = this.sentMessages = 0;
    this.ended.fill(0);
    return { started, receivedMessages, sentMessages, ended, handling: this.handling?.take() };
  }

  add(counts: MethodCounts): void {
    this.started += counts.started;
    this.receivedMessages += counts.receivedMessages;
    this.sentMessages += counts.sentMessages;
    for (const [at, calls] of counts.ended.entries())
      this.ended[at] = (this.ended[at] ?? 0) + calls;
    if (counts.handling !== undefined) this.handling?.add(counts.handling);
  }
}

interface MethodCounts extends Omit<MethodCounters, 'handling' | 'take' | 'add'> {
  readonly handling: Float64Array | undefined;
}

/** Counter deltas that one thread sends to another, which adds them to its counters. */
export interface CallCounts {
  readonly receivedBytes: number;
  readonly sentBytes: number;
  readonly methods: readonly (readonly [path: string, counts: MethodCounts])[];
}

/** The server's byte totals, and the counters of each method. */
export class CallCounters {
  /** Bytes of messages, without framing. */
  receivedBytes = 0;
  sentBytes = 0;
  readonly #hasExtensiveMetrics: boolean;
  readonly #methods = new Map<string, MethodCounters>();

  constructor(options: { readonly hasExtensiveMetrics: boolean }) {
    this.#hasExtensiveMetrics = options.hasExtensiveMetrics;
  }

  /** Returns the current values, and resets all counters to 0. */
  take(): CallCounts {
    const { receivedBytes, sentBytes } = this;
    this.receivedBytes = this.sentBytes = 0;
    const methods = [...this.#methods].map(([path, method]) => [path, method.take()] as const);
    return { receivedBytes, sentBytes, methods };
  }

  add({ receivedBytes, sentBytes, methods }: CallCounts): void {
    this.receivedBytes += receivedBytes;
    this.sentBytes += sentBytes;
    for (const [path, counts] of methods) this.of(path).add(counts);
  }

  /** The counters of a method, by its path. */
  of(path: string): MethodCounters {
    return this.#methods.getOrInsertComputed(
      path,
      () => new MethodCounters(this.#hasExtensiveMetrics),
    );
  }
}
